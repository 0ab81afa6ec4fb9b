using Quoll.Interop.Ensembles;

namespace Quoll.Interop.Packages;

/// <summary>The image with the variables by which Bitnami's image protects a server.</summary>
public sealed class BitnamiImageTests(ImageRoot image)
{
    private const string Probe = "/opt/bitnami/scripts/zookeeper/healthcheck.sh";

    private const string Stores = """
        set -e
        cd /tmp
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=zk -keyout key -out ca \
          -addext subjectAltName=DNS:localhost
        openssl pkcs12 -export -in ca -inkey key -passout pass:first -out first
        keytool -importkeystore -srckeystore first -srcstorepass first -destkeystore keys -deststorepass 'a\b cd'
        keytool -import -noprompt -file ca -keystore trust -storepass trusted
        cat ca >> key
        """;

    [Fact]
    public async Task Clients_need_their_password_and_at_the_port_for_TLS_a_certificate()
    {
        using var lan = Lan.Create(1);
        string[] variables =
        [
            "ZOO_ENABLE_AUTH=Yes", "ZOO_SERVER_USERS=ann,bob@shop", "ZOO_SERVER_PASSWORDS_FILE=/tmp/passwords",
            "ZOO_CLIENT_USER=ann", "ZOO_CLIENT_PASSWORD=\"\\$*", "ZOO_TLS_CLIENT_ENABLE=true",
            "ZOO_TLS_CLIENT_KEYSTORE_FILE=/tmp/keys", @"ZOO_TLS_CLIENT_KEYSTORE_PASSWORD=a\b cd",
            "ZOO_TLS_CLIENT_TRUSTSTORE_FILE=/tmp/trust", "ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD=trusted",
        ];
        await using var pod = await Container.RunAsync(image, lan.PlaceOf(1), variables, command: ["bash", "-c", $"""
            {Stores}
            echo "$ZOO_CLIENT_PASSWORD,hush" > passwords
            chmod a+r keys trust
            exec setpriv --reuid=1001 --regid=1001 --clear-groups /docker-entrypoint.sh /entrypoint.sh /run.sh
            """]);
        await pod.UntilAsync($"{Probe} && zkServer.sh status");

        var run = await pod.ExecAsync("""
            try() { if "$@" >&2; then echo in; else echo out; fi; }
            try zkCli.sh ls /
            try quoll ls / --auth sasl:bob@shop:hush
            try quoll ls / --auth sasl:bob@shop:wrong --timeout 1s
            try quoll ls / --timeout 1s
            export JVMFLAGS='-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=/tmp/ca'
            CLIENT_JVMFLAGS=-Dzookeeper.ssl.keyStore.location=/tmp/key try zkCli.sh -server localhost:3181 ls /
            try zkCli.sh -server localhost:3181 -timeout 1000 ls /
            """);
        Assert.True(run.Output == "in\nin\nout\nout\nin\nout\n", run.Output + run.Errors);
    }

    [Fact]
    public async Task Three_servers_of_a_compose_file_form_an_ensemble_with_the_default_command()
    {
        using var lan = Lan.Create(3);
        var servers = string.Join(',', Enumerable.Range(1, 3).Select(id => $"{lan.PlaceOf(id).Address}:2888:3888"));
        await using var first = await RunAsync(1);
        await using var second = await RunAsync(2);
        await using var third = await RunAsync(3);

        await first.UntilAsync("zkServer.sh status && quoll create /shared");
        await second.UntilAsync("quoll stat /shared && grep -x 2 /bitnami/zookeeper/data/myid");
        await third.UntilAsync("quoll stat /shared && test -d /bitnami/zookeeper/data/version-2");

        Task<Container> RunAsync(int id) => Container.RunAsync(
            image, lan.PlaceOf(id), ["ALLOW_ANONYMOUS_LOGIN=yes", $"ZOO_SERVER_ID={id}", $"ZOO_SERVERS={servers}"]);
    }

    [Fact]
    public async Task The_probe_reaches_a_server_with_only_TLS_and_fails_without_a_server()
    {
        using var lan = Lan.Create(1);
        await using var pod = await Container.RunAsync(image, lan.PlaceOf(1), [], command: ["bash", "-c", $"""
            {Stores}
            printf '%s\n' dataDir=/data secureClientPort=3181 ssl.keyStore.location=/tmp/key \
              ssl.trustStore.location=/tmp/ca > /opt/bitnami/zookeeper/conf/zoo.cfg
            {Probe} || exec /entrypoint.sh /run.sh
            """]);
        await pod.UntilAsync(Probe);

        const string Flags = "'-Dzookeeper.ssl.keyStore.location=/tmp/key -Dzookeeper.ssl.trustStore.location=/tmp/ca'";
        await pod.UntilAsync($"JVMFLAGS={Flags} zkServer.sh status | grep -x 'Mode: standalone'");
        var withOwnStores = $"CLIENT_JVMFLAGS={Flags} JVMFLAGS=-Dzookeeper.ssl.keyStore.location=/none";
        (await pod.ExecAsync($"{withOwnStores} zkServer.sh status")).Success();
    }
}
