using Quoll.Recipes;
using Quoll.Tests.Extensions;

namespace Quoll.Tests.Recipes;

/// <summary>These tests run alone, because they replace the standard error of the process.</summary>
[Collection(nameof(ProtectedSettingsTests))]
public sealed class LoopWithoutLogTests : LoopScene
{
    [Theory]
    [InlineData("/mail")]
    [InlineData("/accounts")]
    public async Task A_client_without_a_log_gets_the_failures_on_standard_error(string path)
    {
        var original = Console.Error;
        using var errors = new FirstLine(path);
        await new WorkQueue(Admin, "/mail").EnqueueAsync("a"u8.ToArray());
        Console.SetError(errors);
        try
        {
            _ = path == "/mail"
                ? new WorkQueue(Admin, path).RunAsync((_, _) => throw new IOException("No disk."), Stop)
                : new PartitionGroup(Admin, path, 1).RunAsync("a", (_, _) => throw new IOException("No disk."), Stop);

            var line = await errors.Written.Task.WaitAsync(TimeSpan.FromMinutes(1));

            Assert.Contains("IOException: No disk.", line, StringComparison.Ordinal);
        }
        finally
        {
            Console.SetError(original);
        }
    }

    private sealed class FirstLine(string subject) : StringWriter
    {
        public TaskCompletionSource<string> Written { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void WriteLine(string? value)
        {
            if (value?.Contains(subject, StringComparison.Ordinal) ?? false)
                Written.TrySetResult(value);
        }
    }
}
