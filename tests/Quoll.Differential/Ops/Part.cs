using System.Globalization;
using Quoll.Differential.Running;
using Quoll.Differential.Wire;

namespace Quoll.Differential.Ops;

/// <summary>One field of a request: its encoding, and its text in a report.</summary>
internal abstract record Part(string Name)
{
    /// <summary>Stands for the sequence's root znode in every generated path.</summary>
    public const char Root = '~';

    public string Text => Name.Length == 0 ? Shown : Name + "=" + Shown;

    protected abstract string Shown { get; }

    public abstract void Write(Bytes writer, Side side);
}

internal sealed record IntPart(string Name, int Value) : Part(Name)
{
    protected override string Shown => Value.ToString(CultureInfo.InvariantCulture);

    public override void Write(Bytes writer, Side side) => writer.Int(Value);
}

internal sealed record LongPart(string Name, long Value) : Part(Name)
{
    protected override string Shown => Value.ToString(CultureInfo.InvariantCulture);

    public override void Write(Bytes writer, Side side) => writer.Long(Value);
}

/// <summary>A zxid relative to the start of the sequence, because the servers' zxids differ.</summary>
internal sealed record ZxidPart(string Name, long Offset) : Part(Name)
{
    protected override string Shown => "base+" + Offset.ToString(CultureInfo.InvariantCulture);

    public override void Write(Bytes writer, Side side) => writer.Long(side.BaseZxid + Offset);
}

internal sealed record BytePart(string Name, byte Value) : Part(Name)
{
    protected override string Shown => Value.ToString(CultureInfo.InvariantCulture);

    public override void Write(Bytes writer, Side side) => writer.Byte(Value);
}

internal sealed record TextPart(string Name, string? Value) : Part(Name)
{
    protected override string Shown => WireText.Show(Value is null ? null : WireText.Encode(Value));

    public override void Write(Bytes writer, Side side) =>
        writer.Buffer(Value is null
            ? null
            : WireText.Encode(Value.Replace(Root.ToString(), side.Root, StringComparison.Ordinal)));
}

internal sealed record BytesPart(string Name, byte[]? Value) : Part(Name)
{
    protected override string Shown => WireText.Show(Value);

    public override void Write(Bytes writer, Side side) => writer.Buffer(Value);
}

/// <summary>Bytes that a report shows only as a label, such as the headers inside a multi.</summary>
internal sealed record SilentPart(byte[] Value, string Label) : Part("")
{
    protected override string Shown => Label;

    public override void Write(Bytes writer, Side side) => writer.Raw(Value);
}
