using System.Buffers;
using System.Globalization;
using System.Text;

namespace ActorBroker.Node;

/// <summary>Writes Prometheus' text format into a pooled buffer, which is returned on disposal.</summary>
internal sealed class PageWriter : IDisposable
{
    private const int NumberBytesMax = 32;
    private static readonly SearchValues<char> Escaped = SearchValues.Create("\\\"\n");
    private byte[] _bytes = BufferPool<byte>.Shared.Rent(64 * 1024);
    private int _length;

    public ReadOnlyMemory<byte> Bytes => _bytes.AsMemory(0, _length);

    public void WriteHead(MetricName name)
    {
        Write("# HELP ");
        Write(name.Text);
        Write(" ");
        Write(name.Help.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal));
        Write("\n# TYPE ");
        Write(name.Text);
        Write(" ");
        Write(name.Type);
        Write("\n");
    }

    /// <summary>A series' name with its labels; its value follows.</summary>
    /// <param name="bound">The upper bound of a histogram bucket.</param>
    public void WriteSeries(string name, ReadOnlySpan<KeyValuePair<string, object?>> tags, string suffix = "", double? bound = null)
    {
        Write(name);
        Write(suffix);
        var open = "{";
        foreach (var (key, value) in tags)
        {
            Write(open);
            Write(key.Contains('.', StringComparison.Ordinal) ? MetricName.Plain(key) : key);
            Write("=\"");
            if (value is int number)
            {
                WriteNumber(number);
            }
            else
            {
                WriteEscaped(Convert.ToString(value, CultureInfo.InvariantCulture) ?? "");
            }

            Write("\"");
            open = ",";
        }

        if (bound is { } atMost)
        {
            Write(open);
            Write("le=\"");
            WriteNumber(atMost);
            Write("\"");
            open = ",";
        }

        Write(open == "{" ? " " : "} ");
    }

    public void WriteValue<T>(T value)
        where T : IUtf8SpanFormattable
    {
        WriteNumber(value);
        Write("\n");
    }

    public void Dispose()
    {
        BufferPool<byte>.Shared.Return(_bytes);
        (_bytes, _length) = ([], 0);
    }

    private void WriteNumber<T>(T value)
        where T : IUtf8SpanFormattable
    {
        if (value is double.PositiveInfinity)
        {
            Write("+Inf");
            return;
        }

        EnsureCapacity(NumberBytesMax);
        value.TryFormat(_bytes.AsSpan(_length), out var written, default, CultureInfo.InvariantCulture);
        _length += written;
    }

    private void WriteEscaped(string text)
    {
        Write(text.AsSpan().ContainsAny(Escaped)
            ? text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)
                .Replace("\n", "\\n", StringComparison.Ordinal)
            : text);
    }

    private void Write(string text)
    {
        EnsureCapacity(Encoding.UTF8.GetMaxByteCount(text.Length));
        _length += Encoding.UTF8.GetBytes(text, _bytes.AsSpan(_length));
    }

    private void EnsureCapacity(int bytes)
    {
        if (_bytes.Length - _length >= bytes)
        {
            return;
        }

        var larger = BufferPool<byte>.Shared.Rent(Math.Max(_bytes.Length * 2, _length + bytes));
        Bytes.Span.CopyTo(larger);
        BufferPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
