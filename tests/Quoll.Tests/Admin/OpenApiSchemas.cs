using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Quoll.Admin.Shapes;

namespace Quoll.Tests.Admin;

/// <summary>Describes the API's types as JSON schemas, from the metadata with which they are serialized.</summary>
/// <remarks>JsonSchemaExporter describes what a reader accepts, not what is written, and names no types.</remarks>
internal sealed class OpenApiSchemas
{
    private static readonly Dictionary<Type, JsonObject> Scalars = new()
    {
        [typeof(string)] = new() { ["type"] = "string" },
        [typeof(byte[])] = new() { ["type"] = "string", ["contentEncoding"] = "base64" },
        [typeof(bool)] = new() { ["type"] = "boolean" },
        [typeof(int)] = new() { ["type"] = "integer", ["format"] = "int32" },
        [typeof(long)] = new() { ["type"] = "integer", ["format"] = "int64" },
        [typeof(double)] = new() { ["type"] = "number" },
    };

    /// <summary>The schemas of the records that <see cref="Of(Type)"/> has referred to.</summary>
    public SortedDictionary<string, object> Named { get; } = new(StringComparer.Ordinal);

    public JsonObject Of(Type type)
    {
        if (Scalars.TryGetValue(type.IsEnum ? typeof(string) : type, out var scalar))
            return scalar.DeepClone().AsObject();
        var shape = ApiJson.Default.GetTypeInfo(type) ?? FeedJson.Default.GetTypeInfo(type)!;
        if (shape.Kind == JsonTypeInfoKind.Enumerable)
            return new() { ["type"] = "array", ["items"] = Of(shape.ElementType!) };

        Assert.True(shape.Kind == JsonTypeInfoKind.Object, $"{type} has no schema. Add one to {nameof(Scalars)}.");
        var members = shape.Properties.Where(member => member.Get is not null).ToList();
        Named[type.Name] = new
        {
            type = "object",
            properties = members.ToDictionary(member => member.Name, Of),
            required = members.Where(IsAlwaysPresent).Select(member => member.Name),
        };
        return new() { ["$ref"] = $"#/components/schemas/{type.Name}" };
    }

    /// <summary>The only strings that a member can have; null if it is not restricted.</summary>
    public static IEnumerable<string>? ValuesOf(JsonPropertyInfo member) => member.PropertyType.IsEnum
        ? Enum.GetNames(member.PropertyType).Select(
            name => member.PropertyType.GetField(name)!.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()!.Name)
        : AttributeOf<AllowedValuesAttribute>(member)?.Values.Cast<string>();

    private static T? AttributeOf<T>(JsonPropertyInfo member) =>
        member.AttributeProvider!.GetCustomAttributes(inherit: false).OfType<T>().SingleOrDefault();

    private static bool IsAlwaysPresent(JsonPropertyInfo member)
    {
        // The types of request bodies accept missing members. Each route says which ones it needs.
        if (member.DeclaringType.Name.EndsWith("Body", StringComparison.Ordinal))
            return false;
        return (AttributeOf<JsonIgnoreAttribute>(member)?.Condition ?? member.Options.DefaultIgnoreCondition) switch
        {
            JsonIgnoreCondition.WhenWritingNull => !member.IsGetNullable,
            JsonIgnoreCondition.WhenWritingDefault => !member.IsGetNullable && !member.PropertyType.IsValueType,
            _ => true,
        };
    }

    private JsonObject Of(JsonPropertyInfo member)
    {
        var schema = Of(Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType);
        if (ValuesOf(member) is { } allowed)
            schema["enum"] = new JsonArray([.. allowed.Select(value => JsonValue.Create(value))]);
        return member.IsGetNullable && IsAlwaysPresent(member)
            ? new() { ["anyOf"] = new JsonArray(schema, new JsonObject { ["type"] = "null" }) }
            : schema;
    }
}
