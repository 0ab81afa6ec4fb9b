import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.*;

/**
 * Runs four Curator applications on each server while a command disturbs one of them, and prints what they notice.
 * Each application leads a latch of its own, and creates 20 znodes a second, and 30 at once when the command begins.
 * Usage: java Disturbance.java PORT,PORT,... PORT_OF_DISTURBED_SERVER SECONDS COMMAND...; port 0 if all servers stay.
 */
public class Disturbance {
    static final int APPLICATIONS_ON_SERVER = 4;
    static final int BURST = 30;

    static class Application implements LeaderLatchListener {
        final String port;
        final String home = "/" + UUID.randomUUID();
        final CuratorFramework client;
        final ZooKeeper zookeeper;
        final AtomicInteger sent = new AtomicInteger();
        final AtomicInteger failed = new AtomicInteger();
        final AtomicLong longestNanos = new AtomicLong();
        final Set<String> confirmed = ConcurrentHashMap.newKeySet();
        volatile boolean isDeposed;

        Application(String port) throws Exception {
            this.port = port;
            client = CuratorFrameworkFactory.newClient("127.0.0.1:" + port, 30_000, 15_000, new RetryOneTime(100));
            client.start();
            client.create().forPath(home);
            zookeeper = client.getZookeeperClient().getZooKeeper();
            LeaderLatch latch = new LeaderLatch(client, home + "-latch");
            latch.addListener(this);
            latch.start();
            latch.await();
        }

        void write() {
            String name = "w" + sent.incrementAndGet();
            long began = System.nanoTime();
            AsyncCallback.StringCallback onReply = (code, path, context, created) -> {
                longestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
                if (code == 0) {
                    confirmed.add(name);
                } else {
                    failed.incrementAndGet();
                }
            };
            zookeeper.create(
                home + "/" + name, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT, onReply, null);
        }

        @Override
        public void isLeader() {}

        @Override
        public void notLeader() {
            isDeposed = true;
        }
    }

    public static void main(String[] arguments) throws Exception {
        List<Application> all = new ArrayList<>();
        for (String port : arguments[0].split(",")) {
            for (int i = 0; i < APPLICATIONS_ON_SERVER; i++) {
                all.add(new Application(port));
            }
        }
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        timer.scheduleAtFixedRate(() -> all.forEach(Application::write), 0, 50, TimeUnit.MILLISECONDS);
        Thread.sleep(3_000);
        all.forEach(application -> application.longestNanos.set(0));

        Future<?> burst = timer.submit(() -> {
            for (int i = 0; i < BURST; i++) {
                all.forEach(Application::write);
            }
        });
        ProcessBuilder command = new ProcessBuilder(Arrays.copyOfRange(arguments, 3, arguments.length));
        if (command.redirectError(ProcessBuilder.Redirect.INHERIT).start().waitFor() != 0) {
            System.exit(1);
        }
        burst.get();
        Thread.sleep(1_000L * Integer.parseInt(arguments[2]));
        timer.shutdown();
        Thread.sleep(1_000);
        report(all, arguments[1]);
        System.exit(0);
    }

    static void report(List<Application> all, String disturbed) throws Exception {
        List<Application> survivors = all.stream().filter(application -> !application.port.equals(disturbed)).toList();
        // After a frozen leader, Apache's servers can take longer than the measurement to serve again.
        if (!survivors.get(0).client.blockUntilConnected(2, java.util.concurrent.TimeUnit.MINUTES)) {
            throw new IllegalStateException("the ensemble does not serve again");
        }
        long unanswered = 0;
        for (Application application : all) {
            // Late confirmations may still arrive, and this server may lag behind the one that confirmed a write.
            // A write of our own makes it catch up.
            Set<String> confirmed = Set.copyOf(application.confirmed);
            survivors.get(0).client.setData().forPath(application.home);
            List<String> made = survivors.get(0).client.getChildren().forPath(application.home);
            if (!new HashSet<>(made).containsAll(confirmed)) {
                System.err.println("a confirmed write is lost");
                System.exit(1);
            }
            unanswered += application.port.equals(disturbed) ? made.size() - application.confirmed.size() : 0;
        }
        System.out.printf("survivors=%d deposed=%d failed=%d longest_ms=%d unanswered=%d%n",
            survivors.size(),
            survivors.stream().filter(application -> application.isDeposed).count(),
            survivors.stream().mapToInt(application -> application.failed.get()).sum(),
            survivors.stream().mapToLong(application -> application.longestNanos.get()).max().orElse(0) / 1_000_000,
            unanswered);
    }
}
