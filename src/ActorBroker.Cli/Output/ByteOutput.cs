using System.Buffers;
using System.Buffers.Text;
using System.Text;
using ActorBroker.Administration;

namespace ActorBroker.Cli.Output;

/// <summary>Buffers the output as bytes, and writes it in large chunks.</summary>
internal sealed class ByteOutput(Stream stream) : IBufferWriter<byte>
{
    private readonly ArrayBufferWriter<byte> _buffer = new(64 * ByteSizes.KiB);

    /// <summary>For human-readable text; never for records or JSON.</summary>
    public Palette Palette { get; init; }

    /// <summary>For <see cref="WriteAdvice"/>.</summary>
    public IReadOnlyList<string> ClusterOptions { get; init; } = [];

    /// <summary>Whether the caller should flush before it prints more.</summary>
    public bool ShouldFlush => _buffer.WrittenCount >= ByteSizes.MiB;

    public void Advance(int count) => _buffer.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    public void Write(ReadOnlySpan<byte> bytes) => BuffersExtensions.Write(_buffer, bytes);

    public void Write(string text)
    {
        var span = _buffer.GetSpan(Encoding.UTF8.GetMaxByteCount(text.Length));
        _buffer.Advance(Encoding.UTF8.GetBytes(text, span));
    }

    public void WriteLine(string text = "")
    {
        Write(text);
        Write("\n"u8);
    }

    /// <summary>Writes a line of prose, and gives each command that it quotes the options that select the cluster.</summary>
    public void WriteAdvice(string text) => WriteLine(PrintedCommands.Complete(text, ClusterOptions));

    public void Write(long number)
    {
        Utf8Formatter.TryFormat(number, _buffer.GetSpan(20), out var count);
        _buffer.Advance(count);
    }

    public async ValueTask FlushAsync(CancellationToken cancellationToken)
    {
        if (_buffer.WrittenCount == 0) return;
        await stream.WriteAsync(_buffer.WrittenMemory, cancellationToken);
        await stream.FlushAsync(cancellationToken);
        _buffer.ResetWrittenCount();
    }

    /// <summary>Writes the buffer from synchronous code.</summary>
    public void Flush()
    {
        stream.Write(_buffer.WrittenSpan);
        _buffer.ResetWrittenCount();
    }
}
