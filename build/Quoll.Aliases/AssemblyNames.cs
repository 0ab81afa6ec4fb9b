using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Quoll.Aliases;

/// <summary>Reads the names that a referenced assembly offers to a program.</summary>
internal static class AssemblyNames
{
    /// <summary>Returns full names, as <see cref="SourceNames.Declared"/> has them.</summary>
    /// <param name="path">The assembly.</param>
    /// <param name="names">Selects types by their own names.</param>
    /// <param name="imports">Selects types by their full names, for <c>using static</c>.</param>
    /// <param name="program">The name of the program's assembly, which may see internal types.</param>
    public static List<string> Read(string path, string[] names, HashSet<string> imports, string program)
    {
        using var file = new PEReader(File.OpenRead(path));
        if (!file.HasMetadata)
            return [];
        var reader = file.GetMetadataReader();
        var isFriend = FriendsOf(reader).Contains(program, StringComparer.OrdinalIgnoreCase);
        var found = reader.GetNamespaceDefinitionRoot().NamespaceDefinitions.Select(reader.GetString).ToList();
        foreach (var type in reader.TypeDefinitions.Select(reader.GetTypeDefinition))
        {
            var visibility = type.Attributes & TypeAttributes.VisibilityMask;
            if (!isFriend && visibility is not (TypeAttributes.Public or TypeAttributes.NestedPublic))
                continue;
            var name = FullName(reader, type);
            if (!imports.Contains(name) && !names.Contains(reader.GetString(type.Name)))
                continue;
            var members = type.GetFields().Select(field => reader.GetFieldDefinition(field).Name)
                .Concat(type.GetProperties().Select(property => reader.GetPropertyDefinition(property).Name))
                .Concat(type.GetMethods().Select(method => reader.GetMethodDefinition(method).Name))
                .Concat(type.GetNestedTypes().Select(nested => reader.GetTypeDefinition(nested).Name));
            found.AddRange([name, .. members.Select(member => AliasRule.Join(name, reader.GetString(member)))]);
        }

        return found;
    }

    private static string FullName(MetadataReader reader, TypeDefinition type)
    {
        var container = type.IsNested
            ? FullName(reader, reader.GetTypeDefinition(type.GetDeclaringType()))
            : reader.GetString(type.Namespace);
        return AliasRule.Join(container, reader.GetString(type.Name));
    }

    private static IEnumerable<string?> FriendsOf(MetadataReader reader) =>
        from attribute in reader.GetCustomAttributes(EntityHandle.AssemblyDefinition).Select(reader.GetCustomAttribute)
        where attribute.Constructor.Kind == HandleKind.MemberReference
        let type = reader.GetMemberReference((MemberReferenceHandle)attribute.Constructor).Parent
        where type.Kind == HandleKind.TypeReference
        where reader.GetString(reader.GetTypeReference((TypeReferenceHandle)type).Name) == "InternalsVisibleToAttribute"
        select FirstArgument(reader.GetBlobReader(attribute.Value))?.Split(',')[0];

    private static string? FirstArgument(BlobReader arguments)
    {
        arguments.Offset = sizeof(ushort);   // the version of the format
        return arguments.ReadSerializedString();
    }
}
