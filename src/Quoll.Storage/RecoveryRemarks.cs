using Quoll.Protocol;

namespace Quoll.Storage;

/// <summary>The parts of a directory that a recovery skipped or repaired, each in a sentence. Only the first 50 are kept.</summary>
internal sealed class RecoveryRemarks
{
    private const int Max = 50;
    private readonly List<string> _sentences = [];
    private long _more;
    private (string Path, Zxid First, Zxid Last, Zxid After, long Count) _repeated;

    /// <summary>The first remark; empty if there is none.</summary>
    public string First => _sentences.FirstOrDefault("");

    public void Add(string sentence)
    {
        if (_sentences.Count < Max)
            _sentences.Add(sentence);
        else
            _more++;
    }

    /// <summary>Adds a transaction that occurs again in a log. There is one remark for all of a file.</summary>
    public void AddRepeated(string path, Zxid zxid, Zxid after)
    {
        if (_repeated.Path != path)
        {
            AddRepeated();
            _repeated = (path, zxid, zxid, after, 0);
        }

        _repeated = _repeated with { Last = zxid, Count = _repeated.Count + 1 };
    }

    public IReadOnlyList<string> ToList()
    {
        AddRepeated();
        return _more == 0 ? [.. _sentences] : [.. _sentences, $"further recovery messages omitted: {_more}"];
    }

    private void AddRepeated()
    {
        if (_repeated.Count > 0)
        {
            var (path, first, last, after, count) = _repeated;
            Add($"{path}: skipped duplicate transactions {first} to {last} ({count} in all), found after {after}");
        }

        _repeated = default;
    }
}
