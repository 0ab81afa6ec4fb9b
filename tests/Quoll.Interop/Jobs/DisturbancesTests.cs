namespace Quoll.Interop.Jobs;

public sealed class DisturbancesTests
{
    private static readonly DateTime Noon = new(2027, 2, 5, 12, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData(1, 2.5, 7.5, "0 1 8 9")]
    [InlineData(5, 2.5, 7.5, "0 5")]
    [InlineData(5, 5.5, 6.0, "0")]
    [InlineData(5, -1, 4.5, "5")]
    public void Only_the_times_that_a_disturbance_can_cost_are_excused(int period, double from, double to, string times)
    {
        var (disturbances, each) = (new Disturbances(), TimeSpan.FromSeconds(period));
        disturbances.Add(Noon.AddSeconds(from), Noon.AddSeconds(to));

        var required = Disturbances.Times(Noon.AddSeconds(-0.5), Noon.AddSeconds(10), each)
            .Where(due => disturbances.Requires(due, each));

        Assert.Equal(times, string.Join(' ', required.Select(due => due.Second)));
    }
}
