/* tlssessions: many clients with TLS that only keep their sessions alive. The program prints "open" when all have a
 * session, and waits for a line. After that, it expects a server to be gone. It prints "back" when each client is
 * connected again or has lost its session, or after a minute.
 *   tlssessions PORT,PORT,... CLIENTS KEY_AND_CERTIFICATE AUTHORITY      servers on 127.0.0.1
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { TIMEOUT = 10000, PATIENCE = 5, PING_EVERY = 3, LONGEST = 60, CONNECT_REPLY = 41, PING = 11 };
typedef enum { IDLE, GREETING, ASKING, OPEN, LOST } State;

typedef struct {
  int fd, server;
  State state;
  SSL *ssl;
  double since;      /* the last connection attempt, or the last ping */
  uint8_t id[8], password[16];
  uint8_t in[64];
  int got;
} Client;

static SSL_CTX *context;
static int epoll, servers, ports[16], opening, at_once = 200, missing;
static double end = 1e18;

static double now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec + t.tv_nsec * 1e-9;
}

static void put32(uint8_t *at, uint32_t value) {
  value = htonl(value);
  memcpy(at, &value, 4);
}

static void drop(Client *c) {
  if (c->state == GREETING || c->state == ASKING)
    opening--;
  SSL_free(c->ssl);
  ERR_clear_error();   /* or SSL_get_error would report this failure for healthy connections, too */
  close(c->fd);
  c->ssl = NULL;
  c->server = (c->server + 1) % servers;
  c->state = IDLE;
}

static void dial(Client *c) {
  struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(ports[c->server]) };
  to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  int on = 1;
  c->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  if (c->fd < 0) {
    perror("tlssessions: socket");
    exit(1);
  }
  setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  connect(c->fd, (struct sockaddr *)&to, sizeof to);
  c->ssl = SSL_new(context);
  SSL_set_fd(c->ssl, c->fd);
  SSL_set_connect_state(c->ssl);
  c->state = GREETING;
  c->since = now();
  c->got = 0;
  opening++;
  struct epoll_event event = { .events = EPOLLIN | EPOLLOUT | EPOLLET, .data.ptr = c };
  epoll_ctl(epoll, EPOLL_CTL_ADD, c->fd, &event);
}

static void ask_for_session(Client *c) {
  uint8_t request[49] = { 0 };
  put32(request, 45);
  put32(request + 16, TIMEOUT);
  memcpy(request + 20, c->id, 8);
  put32(request + 28, 16);
  memcpy(request + 32, c->password, 16);
  c->state = ASKING;
  if (SSL_write(c->ssl, request, sizeof request) <= 0)
    drop(c);
}

static void ping(Client *c) {
  uint8_t request[12];
  put32(request, 8);
  put32(request + 4, (uint32_t)-2);
  put32(request + 8, PING);
  c->since = now();
  if (SSL_write(c->ssl, request, sizeof request) <= 0)
    drop(c);
}

/* Reads all that has arrived. Only the answer to the first request matters. */
static void receive(Client *c) {
  uint8_t rest[4096];
  for (;;) {
    int wants = c->state == ASKING;
    int count = SSL_read(c->ssl, wants ? c->in + c->got : rest, wants ? CONNECT_REPLY - c->got : (int)sizeof rest);
    if (count <= 0) {
      if (SSL_get_error(c->ssl, count) != SSL_ERROR_WANT_READ)
        drop(c);
      return;
    }
    if (!wants || (c->got += count) < CONNECT_REPLY)
      continue;
    int timeout;
    memcpy(&timeout, c->in + 8, 4);
    opening--;
    c->state = timeout ? OPEN : LOST;
    c->since = now();
    memcpy(c->id, c->in + 12, 8);
    memcpy(c->password, c->in + 24, 16);
  }
}

static void go_on(Client *c, int failed) {
  if (failed) {
    drop(c);
    return;
  }
  if (c->state == GREETING) {
    int done = SSL_do_handshake(c->ssl);
    if (done == 1) {
      ask_for_session(c);
    } else {
      int error = SSL_get_error(c->ssl, done);
      if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE)
        drop(c);
      return;
    }
  }
  if (c->state == ASKING || c->state == OPEN)
    receive(c);
}

/* Runs until all clients have a session or have lost it, or until there is a line to read, or until the end.
 * Returns how many have lost it. */
static int run(Client *clients, int count, int until_line) {
  struct epoll_event events[512];
  double swept = 0;
  for (;;) {
    int ready = epoll_wait(epoll, events, 512, 20), lost = 0, open = 0;
    for (int i = 0; i < ready; i++) {
      Client *c = events[i].data.ptr;
      if (c->state != IDLE && c->state != LOST)
        go_on(c, events[i].events & (EPOLLERR | EPOLLHUP));
    }
    if (now() - swept < 0.02)
      continue;
    swept = now();
    for (int i = 0; i < count; i++) {
      Client *c = &clients[i];
      if ((c->state == GREETING || c->state == ASKING) && swept - c->since > PATIENCE)
        drop(c);
      if (c->state == OPEN && swept - c->since > PING_EVERY)
        ping(c);
      if (c->state == IDLE && opening < at_once)
        dial(c);
      lost += c->state == LOST;
      open += c->state == OPEN;
    }
    missing = count - lost - open;
    if (swept > end)
      return lost;
    struct pollfd line = { .fd = 0, .events = POLLIN };
    if (until_line ? poll(&line, 1, 0) > 0 : lost + open == count)
      return lost;
  }
}

int main(int argc, char **argv) {
  if (argc != 5) {
    fprintf(stderr, "tlssessions PORT,PORT,... CLIENTS KEY_AND_CERTIFICATE AUTHORITY\n");
    return 2;
  }
  for (char *port = strtok(argv[1], ","); port && servers < 16; port = strtok(NULL, ","))
    ports[servers++] = atoi(port);
  int count = atoi(argv[2]);
  signal(SIGPIPE, SIG_IGN);
  setvbuf(stdout, NULL, _IOLBF, 0);
  context = SSL_CTX_new(TLS_client_method());
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);

  /* Java's clients prefer X25519. A system's configuration may prefer P-384, which takes OpenSSL 3.0 so long that this
   * one thread would time out its own handshakes. */
  if (SSL_CTX_set1_groups_list(context, "X25519") != 1) {
    fprintf(stderr, "tlssessions: OpenSSL has no X25519\n");
    return 1;
  }
  if (SSL_CTX_use_certificate_chain_file(context, argv[3]) != 1
      || SSL_CTX_use_PrivateKey_file(context, argv[3], SSL_FILETYPE_PEM) != 1
      || SSL_CTX_load_verify_locations(context, argv[4], NULL) != 1) {
    fprintf(stderr, "tlssessions: %s or %s can't be used\n", argv[3], argv[4]);
    return 1;
  }
  epoll = epoll_create1(0);
  Client *clients = calloc(count, sizeof *clients);
  for (int i = 0; i < count; i++)
    clients[i].server = i % servers;

  double began = now();
  int lost = run(clients, count, 0);
  printf("open ms=%.0f lost=%d\n", (now() - began) * 1000, lost);
  run(clients, count, 1);
  getchar();
  began = now();

  at_once = count;   /* real clients know nothing of each other */

  /* Those that have not noticed yet that their server is gone would count as connected. */
  for (int i = 0; i < count; i++)
    if (clients[i].state == OPEN)
      ping(&clients[i]);
  double calm = now() + 0.5;
  end = now() + LONGEST;
  do
    lost = run(clients, count, 0);
  while (now() < calm);
  printf("back ms=%.0f lost=%d missing=%d\n", (now() - began) * 1000, lost, missing);
  return 0;
}
