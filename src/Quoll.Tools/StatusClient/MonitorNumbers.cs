using System.Globalization;

namespace Quoll.Tools.StatusClient;

/// <summary>The numbers of a server, Quoll's or Apache's, by their keys in <c>mntr</c>.</summary>
internal sealed class MonitorNumbers
{
    private readonly Dictionary<string, double> _numbers = [];

    /// <summary>If a key is there twice, the later number counts.</summary>
    public MonitorNumbers(IEnumerable<(string Key, double Number)> numbers)
    {
        foreach (var (key, number) in numbers)
            _numbers[key] = number;
    }

    public IReadOnlyDictionary<string, double> All => _numbers;

    /// <summary>Null if the server has not reported this number.</summary>
    public double? this[string key] => _numbers.TryGetValue(key, out var number) ? number : null;

    /// <summary>Reads another process's answer to <c>mntr</c>; null if there is none, or if it is a refusal.</summary>
    public static MonitorNumbers? Parse(string? answer) =>
        answer?.StartsWith("zk_", StringComparison.Ordinal) == true ? new(NumbersIn(answer)) : null;

    /// <summary>Null changes nothing.</summary>
    public MonitorNumbers With(string key, double? number) =>
        number is { } known ? new(_numbers.Select(each => (each.Key, each.Value)).Append((key, known))) : this;

    /// <summary>Null changes nothing.</summary>
    public MonitorNumbers Without(string? key) =>
        key is null ? this : new(_numbers.Where(each => each.Key != key).Select(each => (each.Key, each.Value)));

    private static IEnumerable<(string Key, double Number)> NumbersIn(string answer)
    {
        foreach (var fields in answer.Split('\n').Select(line => line.Split('\t')))
        {
            if (fields is [var key, var text] && double.TryParse(text, CultureInfo.InvariantCulture, out var number))
                yield return (key, number);
        }
    }
}
