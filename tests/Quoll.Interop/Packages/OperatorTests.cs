using System.Diagnostics;
using Quoll.Interop.Ensembles;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Packages;

/// <summary>
/// Ensembles started as operators for Kubernetes start them: with their files, commands and variables. Each operator has a script in
/// <c>operators</c>, with the command of its containers and its readiness probe.
/// </summary>
public sealed class OperatorTests(ImageRoot image)
{
    private const string Servers = "server.1=zk-0:2888:3888;2181 server.2=zk-1:2888:3888;2181 server.3=zk-2:2888:3888;2181";

    [Fact]
    public async Task Three_servers_start_from_the_variables_of_a_compose_file() =>
        await RunAsync(
            number => [$"ZOO_MY_ID={number}", $"ZOO_SERVERS={Servers}"],
            ["/docker-entrypoint.sh", "zkServer.sh", "start-foreground"],
            "zkServer.sh status | grep -E 'Mode: (leader|follower)'");

    [Theory]
    [InlineData("bitnami")]
    [InlineData("clickhouse")]
    [InlineData("stackable")]
    public async Task Three_servers_start_from_an_operators_manifest_and_pass_its_probes(string name) =>
        await RunAsync(_ => [], ["bash", $"/mnt/{name}.sh"], $"bash /mnt/{name}.sh ready");

    private async Task RunAsync(Func<int, string[]> variables, string[] command, string probe)
    {
        using var lan = Lan.Create(3);
        using var files = new TempDirectory();
        foreach (var script in Directory.GetFiles(Path.Combine(PackagingScript.Source, "tests/Quoll.Interop/Packages/operators")))
            File.Copy(script, files.File(Path.GetFileName(script)));
        var hosts = Enumerable.Range(1, 3).Select(number => $"{lan.PlaceOf(number).Address} zk-{number - 1} zk-{number - 1}.zk");
        await File.WriteAllLinesAsync(files.File("hosts"), ["127.0.0.1 localhost", .. hosts]);
        var (key, certificate) = (files.File("ca.key"), files.File("ca.pem"));
        string[] authority = ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=CA", "-keyout", key, "-out", certificate];
        Prerequisites.Require("openssl");
        (await PackagingScript.RunAsync(new ProcessStartInfo("openssl", authority))).Success();
        var containers = new List<Container>();
        try
        {
            foreach (var number in Enumerable.Range(1, 3))
            {
                containers.Add(await Container.RunAsync(
                    image, lan.PlaceOf(number), [$"HOSTNAME=zk-{number - 1}", .. variables(number)], 0, files.Path,
                    ["bash", "-c", "cp /mnt/hosts /etc/hosts; exec \"$@\"", "pod", .. command]));
            }

            foreach (var container in containers)
                await container.UntilAsync(probe);
            await containers[0].UntilAsync("./bin/zkCli.sh create /a b");
            await containers[2].UntilAsync("./bin/zkCli.sh sync / && [ \"$(./bin/zkCli.sh get /a)\" = b ]");
            foreach (var container in containers)
                Assert.Equal(0, (await container.StopAsync()).ExitCode);
        }
        finally
        {
            foreach (var container in containers)
                await container.DisposeAsync();
        }
    }
}
