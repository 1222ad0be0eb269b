using System.Text;

namespace ActorBroker.Cli.Input;

/// <summary>Splits a line into key and value.</summary>
/// <param name="keySeparator">The text between key and value; null if the whole line is the value.</param>
/// <param name="nullMark">The text that stands for a null key or value, if any.</param>
internal sealed class RecordParser(string? keySeparator, string? nullMark)
{
    private readonly byte[]? _separator = keySeparator is null ? null : Encoding.UTF8.GetBytes(keySeparator);
    private readonly byte[]? _nullMark = nullMark is null ? null : Encoding.UTF8.GetBytes(nullMark);

    /// <param name="lineNumber">For the message.</param>
    /// <exception cref="CliException">The line has no separator.</exception>
    public (ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value) Parse(ReadOnlyMemory<byte> line, long lineNumber)
    {
        if (_separator is null) return (null, OrNull(line));
        var at = line.Span.IndexOf(_separator);
        if (at < 0)
        {
            throw new CliException($"line {lineNumber} has no key separator '{keySeparator}': every line must be KEY{keySeparator}VALUE");
        }

        return (OrNull(line[..at]), OrNull(line[(at + _separator.Length)..]));
    }

    private ReadOnlyMemory<byte>? OrNull(ReadOnlyMemory<byte> bytes) =>
        _nullMark is not null && bytes.Span.SequenceEqual(_nullMark) ? (ReadOnlyMemory<byte>?)null : bytes;
}
