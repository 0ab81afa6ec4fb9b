using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Quoll.Protocol.Platform;

/// <summary>The permissions of files on Windows, where the system and administrators take the place of root.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAcls
{
    public static FileSecurity OfPrivateFile() => Restrict(new FileSecurity(), InheritanceFlags.None);

    public static DirectorySecurity OfPrivateFolder() =>
        Restrict(new DirectorySecurity(), InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit);

    /// <summary>The permissions of a file, to which no folder adds any.</summary>
    public static FileSecurity Of(string path)
    {
        var model = new FileInfo(path).GetAccessControl(AccessControlSections.Access);
        var rules = model.GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier));
        var security = new FileSecurity();
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (FileSystemAccessRule rule in rules)
            security.AddAccessRule(rule);
        return security;
    }

    public static FileStream Open(string path, FileStreamOptions options, FileSecurity ifNew)
    {
        var rights = FileSystemRights.Write | FileSystemRights.Synchronize;
        if (options.Access.HasFlag(FileAccess.Read))
            rights |= FileSystemRights.Read;
        var buffer = Math.Max(options.BufferSize, 1);
        return new FileInfo(path).Create(options.Mode, rights, options.Share, buffer, options.Options, ifNew);
    }

    private static T Restrict<T>(T security, InheritanceFlags inheritance)
        where T : FileSystemSecurity
    {
        using var self = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] users =
        [
            self.User!,
            new(WellKnownSidType.LocalSystemSid, null),
            new(WellKnownSidType.BuiltinAdministratorsSid, null),
        ];
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var user in users)
        {
            security.AddAccessRule(new FileSystemAccessRule(
                user, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        }

        return security;
    }
}
