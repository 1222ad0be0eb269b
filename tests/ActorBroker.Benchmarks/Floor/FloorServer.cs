using System.Net;
using System.Net.Sockets;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Benchmarks.Floor;

/// <summary>A lower bound for what a C# broker does for a produce request: read the frame, write its records to a file and respond. It has
/// no validation, index or replication, and switches threads only to flush. A baseline for the loads of <c>bench suite</c>.</summary>
internal static class FloorServer
{
    private const int FrameBytesMax = 2 * ByteSizes.MiB;

    public static async Task<int> RunAsync(int port)
    {
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        var (topics, flusher) = (new FloorTopics(port), new FloorFlusher());
        Console.WriteLine($"ready --peer floor=127.0.0.1:{port},{Environment.ProcessId}");
        while (true)
        {
            _ = ServeAsync(await listener.AcceptSocketAsync(), topics, flusher);
        }
    }

    private static async Task ServeAsync(Socket socket, FloorTopics topics, FloorFlusher flusher)
    {
        socket.NoDelay = true;
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var writer = new WireWriter();
        using var responses = new MemoryStream();
        var (buffer, end) = (GC.AllocateUninitializedArray<byte>(FrameReader.LengthBytes + FrameBytesMax), 0);
        List<Task> flushes = [];
        try
        {
            while (await stream.ReadAsync(buffer.AsMemory(end)) is > 0 and var count)
            {
                var rest = buffer.AsMemory(0, end + count);

                // Look peeks at the length prefix, and reports whether a complete frame has arrived.
                while (FrameReader.Look(rest.Span, FrameBytesMax, out var length) == FrameOutcome.Frame)
                {
                    var request = Respond(rest.Slice(FrameReader.LengthBytes, length), topics, writer, responses);
                    if (topics.FlushAsync(request, flusher) is { IsCompleted: false } flush) flushes.Add(flush);
                    rest = rest[(FrameReader.LengthBytes + length)..];
                }

                rest.CopyTo(buffer);
                end = rest.Length;
                await Task.WhenAll(flushes);
                flushes.Clear();
                await stream.WriteAsync(responses.GetBuffer().AsMemory(0, (int)responses.Length));
                responses.SetLength(0);
            }
        }
        catch (Exception cause) when (cause is IOException or NotSupportedException)
        {
            await Console.Error.WriteLineAsync(cause.Message);
        }
    }

    private static IRequest? Respond(ReadOnlyMemory<byte> frame, FloorTopics topics, WireWriter writer, MemoryStream responses)
    {
        var reader = new WireReader(frame);
        var request = RequestHeader.TryRead(ref reader, out var header) ? RequestDecoder.Decode(header, ref reader) : null;
        writer.Reset();
        ResponseEncoder.Encode(writer, header.Key, header.Version, header.CorrelationId, topics.Serve(request));
        foreach (var segment in writer.Segments)
        {
            responses.Write(segment.Span);
        }

        return request;
    }
}
