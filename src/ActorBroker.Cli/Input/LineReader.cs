using ActorBroker.Connect.Text;

namespace ActorBroker.Cli.Input;

/// <summary>Splits a stream into lines, empty ones too. What follows the last line end is a line unless it is empty.</summary>
/// <param name="text">Null splits at LF and keeps every other byte.</param>
internal sealed class LineReader(Stream input, TextOptions? text = null) : InputReader(input)
{
    private TextEncoding _encoding = TextEncoding.Utf8;
    private bool _isDetected = text is null;
    private char _otherEnd = '\n';
    private bool _followsCr;

    /// <summary>The first line that was taken as bytes because it is not UTF-8.</summary>
    public long? FirstBinaryLine { get; private set; }

    public override async ValueTask<bool> MoveNextAsync(CancellationToken cancellationToken)
    {
        while (!_isDetected && !(_isDetected = Detect())) await FillAsync(cancellationToken);
        var (searched, width) = (0, _encoding.Width);
        while (true)
        {
            if (_followsCr && Buffered.Length >= width)
            {
                if (IsLfAt(0)) Consume(width);
                _followsCr = false;
            }

            var end = _encoding.IndexOfAny(Buffered.Span[searched..], '\n', _otherEnd);
            if (end >= 0) return Take(searched + end, width);
            if (IsAtEnd) return !Buffered.IsEmpty && Take(Buffered.Length, 0);
            searched = Buffered.Length / width * width;
            await FillAsync(cancellationToken);
        }
    }

    /// <summary>Reads the byte-order mark and detects the line ending. Returns false if more input is needed. One complete line is enough,
    /// so that typed input is sent at once.</summary>
    private bool Detect()
    {
        var isEnough = IsAtEnd || Buffered.Length >= sizeof(int) * LineEnds.SampleUnits;
        var layout = LayoutOf(Buffered.Span, isEnough);
        (_encoding, _otherEnd) = (layout.Encoding, layout.CrEndsLines ? '\r' : '\n');
        if (!isEnough && _encoding.IndexOfAny(Buffered.Span, '\n', _otherEnd) < 0) return false;
        Consume(layout.First);
        return true;
    }

    private TextLayout LayoutOf(ReadOnlySpan<byte> head, bool isEnough)
    {
        try
        {
            return TextLayout.Detect(head, TextFormat.Lines, text!, IsAtEnd, isEnough)!;
        }
        catch (FormatException cause)
        {
            throw new CliException($"the input {cause.Message}, or give --input bytes", cause);
        }
    }

    private bool IsLfAt(int at) => _encoding.IndexOfAny(Buffered.Span.Slice(at, _encoding.Width), '\n', '\n') == 0;

    private bool Take(int length, int end)
    {
        var line = Buffered[..length];
        _followsCr = _otherEnd == '\r' && end > 0 && !IsLfAt(length);
        Consume(length + end);
        Number++;
        if (text is not null && !_encoding.TryMakeUtf8(ref line))
        {
            FirstBinaryLine ??= _encoding == TextEncoding.Utf8
                ? Number
                : throw new CliException($"line {Number} is not valid {_encoding}: give the right --encoding, or --input bytes");
        }

        Current = text is null ? line : LineEnds.Trim(line);
        return true;
    }
}
