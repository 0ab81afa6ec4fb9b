using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Quoll.Admin.Shapes;

namespace Quoll.Tests.Admin;

/// <summary>To update the file, run this test with <c>QUOLL_ACCEPT_CONSOLE_TYPES=1</c> and commit it.</summary>
public sealed class ConsoleTypesTests
{
    private const string Head =
        "// Generated from src/Quoll.Admin/Shapes/Answers.cs by ConsoleTypesTests. Do not edit.\n";

    /// <summary>A browser has global types of these names.</summary>
    private static readonly string[] Taken = ["Error", "Event", "History"];

    private readonly SortedDictionary<string, string> _interfaces = new(StringComparer.Ordinal);

    [Fact]
    public void The_consoles_types_are_those_of_the_api()
    {
        var answers = typeof(ApiJson).GetCustomAttributesData()
            .Where(attribute => attribute.AttributeType == typeof(JsonSerializableAttribute))
            .Select(attribute => (Type)attribute.ConstructorArguments[0].Value!)
            .Where(type => type.Name.EndsWith("Answer", StringComparison.Ordinal));
        foreach (var answer in answers)
            Declare(answer);
        var expected = Head + string.Concat(_interfaces.Values);

        var path = Repository.FullPath("src/Quoll.Console/src/answers.ts");
        if (Environment.GetEnvironmentVariable("QUOLL_ACCEPT_CONSOLE_TYPES") == "1")
            File.WriteAllText(path, expected);
        else
            Assert.Equal(expected, File.ReadAllText(path).ReplaceLineEndings("\n"));
    }

    private static T? AttributeOf<T>(JsonPropertyInfo member) =>
        member.AttributeProvider!.GetCustomAttributes(inherit: false).OfType<T>().SingleOrDefault();

    private string Declare(Type type)
    {
        var plain = type.Name.Replace("Answer", "", StringComparison.Ordinal);
        var name = Taken.Contains(plain) ? type.Name : plain;
        var members = ApiJson.Default.GetTypeInfo(type)!.Properties.Where(member => member.Get is not null);
        _interfaces[name] = $"\nexport interface {name} {{\n{string.Concat(members.Select(LineOf))}}}\n";
        return name;
    }

    private string LineOf(JsonPropertyInfo member)
    {
        var type = OpenApiSchemas.ValuesOf(member) is { } allowed
            ? string.Join(" | ", allowed.Select(value => $"'{value}'"))
            : NameOf(Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType);
        if (AttributeOf<JsonIgnoreAttribute>(member)?.Condition == JsonIgnoreCondition.WhenWritingNull)
            return $"  {member.Name}?: {type};\n";
        return $"  {member.Name}: {type}{(member.IsGetNullable ? " | null" : "")};\n";
    }

    private string NameOf(Type type)
    {
        if (type == typeof(string) || type == typeof(byte[]))
            return "string";
        if (type.IsPrimitive)
            return type == typeof(bool) ? "boolean" : "number";
        var shape = ApiJson.Default.GetTypeInfo(type)!;
        return shape.Kind == JsonTypeInfoKind.Enumerable ? $"{NameOf(shape.ElementType!)}[]" : Declare(type);
    }
}
