using System.CommandLine;

namespace Quoll.Cli;

/// <summary>The option <c>--set</c> of <c>serve</c> and <c>doctor</c>.</summary>
internal static class SetOption
{
    public static Option<string[]> Create() => new("--set")
    {
        Description = "Override a setting of the file: key=value. Can be used several times.",
        AllowMultipleArgumentsPerToken = false,
    };

    public static bool TrySplit(string[] settings, out List<KeyValuePair<string, string>> overrides)
    {
        overrides = [];
        foreach (var setting in settings)
        {
            var equals = setting.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                Console.Error.WriteLine($"quoll: --set {setting}: expected key=value");
                return false;
            }

            overrides.Add(new(setting[..equals].Trim(), setting[(equals + 1)..].Trim()));
        }

        return true;
    }
}
