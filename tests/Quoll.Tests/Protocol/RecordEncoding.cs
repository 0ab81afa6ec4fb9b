using System.Reflection;
using Quoll.Protocol.Jute;

namespace Quoll.Tests.Protocol;

/// <summary>Encodes any record from its constructor's parameters, without using the tested code.</summary>
internal static class RecordEncoding
{
    public static IEnumerable<Type> AllRecords =>
        typeof(JuteReader).Assembly.GetTypes().Where(type => type.GetCustomAttribute<JuteRecordAttribute>() is not null);

    public static byte[] Random(Type record, Random random)
    {
        var bytes = new Bytes();
        Append(bytes, record, random);
        return bytes.ToArray();
    }

    private static void Append(Bytes bytes, Type type, Random random)
    {
        if (type == typeof(int))
            bytes.Int(random.Next(int.MinValue, int.MaxValue));
        else if (type == typeof(long))
            bytes.Long(random.NextInt64(long.MinValue, long.MaxValue));
        else if (type == typeof(bool))
            bytes.Byte((byte)random.Next(2));
        else if (type == typeof(JuteBytes))
            AppendBytes(bytes, random);
        else if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(JuteVector<>))
            AppendVector(bytes, type.GetGenericArguments()[0], random);
        else
            AppendFields(bytes, type, random);
    }

    private static void AppendFields(Bytes bytes, Type record, Random random)
    {
        Assert.NotNull(record.GetCustomAttribute<JuteRecordAttribute>());
        var constructor = record.GetConstructors().Single(candidate => candidate.GetParameters().Length > 0);
        foreach (var parameter in constructor.GetParameters())
            Append(bytes, parameter.ParameterType, random);
    }

    // Null, empty, or random bytes.
    private static void AppendBytes(Bytes bytes, Random random)
    {
        var length = random.Next(4) switch { 0 => -1, 1 => 0, _ => random.Next(1, 20) };
        bytes.Int(length);
        for (var i = 0; i < length; i++)
            bytes.Byte((byte)random.Next(256));
    }

    private static void AppendVector(Bytes bytes, Type element, Random random)
    {
        var count = random.Next(4) switch { 0 => -1, 1 => 0, _ => random.Next(1, 4) };
        bytes.Int(count);
        for (var i = 0; i < count; i++)
            Append(bytes, element, random);
    }
}
