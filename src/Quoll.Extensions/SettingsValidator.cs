using Microsoft.Extensions.Options;

namespace Quoll.Extensions;

/// <summary>Validates a client's settings when the program starts, instead of at the first request.</summary>
internal sealed class SettingsValidator : IValidateOptions<ZooKeeperSettings>
{
    public ValidateOptionsResult Validate(string? name, ZooKeeperSettings options)
    {
        try
        {
            options.Validate();
            return ValidateOptionsResult.Success;
        }
        catch (ArgumentException e)
        {
            var which = string.IsNullOrEmpty(name) ? "ZooKeeper" : $"ZooKeeper '{name}'";
            return ValidateOptionsResult.Fail($"{which}: {e.Message}");
        }
    }
}
