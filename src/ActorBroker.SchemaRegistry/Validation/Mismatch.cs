namespace ActorBroker.Registry.Validation;

/// <summary>Where and how data differs from its schema. It never quotes a value, because it is shown to users who may not read the
/// topic.</summary>
/// <param name="found">Follows "has", as in "a string".</param>
internal sealed class Mismatch(string found, string expected)
{
    private const int NameLengthMax = 60, PathLengthMax = 300;
    private string _path = "";

    /// <summary>Shortens a name that a client has chosen, and keeps it on one line.</summary>
    public static string Printable(string name, int lengthMax = NameLengthMax) =>
        string.Concat(name.Take(lengthMax).Select(each => char.IsControl(each) || char.IsSurrogate(each) ? '?' : each))
        + (name.Length > lengthMax ? "…" : "");

    public static string List(IEnumerable<string> choices) => Printable(string.Join(", ", choices.Take(100)), 200);

    public static string Bytes(long count) => count == 1 ? "1 byte" : $"{count} bytes";

    /// <summary>The path is built from the inside, while the validator returns.</summary>
    public Mismatch In(string field) => Prepend($".{Printable(field)}");

    public Mismatch At(long index) => Prepend($"[{index}]");

    public override string ToString() => $"${_path} has {found}; expected {expected}";

    private Mismatch Prepend(string step)
    {
        _path = _path.Length < PathLengthMax ? step + _path : _path[0] == '…' ? _path : $"…{_path}";
        return this;
    }
}
