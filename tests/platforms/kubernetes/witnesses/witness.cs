#:project ../../../../src/Quoll.Recipes/Quoll.Recipes.csproj
#:property PublishAot=false

// A witness as witnesses.py describes it.
using Quoll.Client;
using Quoll.Recipes;

await using ZooKeeperClient writer = new(args[0]), other = new(args[0]);
Task[] contenders = [ContendAsync(writer, "first"), ContendAsync(other, "second")];
using var pauses = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
for (var number = 0; await pauses.WaitForNextTickAsync(); number++)
{
    try
    {
        await writer.CreateAsync($"/dotnet{number}");
        Console.WriteLine($"wrote dotnet{number}");
    }
    catch (Exception e) when (e is ConnectionLossException or RequestTimeoutException or SessionExpiredException)
    {
        Console.WriteLine($"unconfirmed dotnet{number}");
    }

    if (Array.Find(contenders, each => each.IsFaulted) is { } failed)
        await failed;
}

// Unlike the other libraries' locks, this one is given up if its lease ends while all servers are down.
static async Task ContendAsync(ZooKeeperClient client, string name)
{
    var session = await client.GetSessionAsync();
    session.Ended.Register(() => Console.WriteLine($"expired {name}"));
    var held = await new DistributedLock(client, "/locks/dotnet").AcquireAsync();
    Console.WriteLine($"holds {name}");
    held.Lost.Register(() => Console.WriteLine($"lost {name}"));
}
