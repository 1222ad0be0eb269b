using System.Threading.Channels;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;
using ActorBroker.Sessions.Transport;

namespace ActorBroker.Tests.Support;

/// <summary>A client without a socket: one request, one response.</summary>
internal sealed class ProbedConnection : IClientConnection
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly Channel<byte[]> _requests = Channel.CreateUnbounded<byte[]>();
    private ReadOnlyMemory<byte> _unread;
    private TaskCompletionSource<byte[]> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public string Client => "test";

    /// <summary>The client id of its requests.</summary>
    public string ClientId { get; set; } = "test";

    public string Address => "test";

    public long BytesTaken => 0;

    /// <summary>The session has closed the connection.</summary>
    public bool IsClosed { get; private set; }

    public async Task<TResponse> AskAsync<TResponse>(IRequest request, short version)
        where TResponse : IResponse
    {
        using var writer = new WireWriter();
        RequestEncoder.Encode(writer, version, 1, ClientId, request);
        if (!_requests.Writer.TryWrite(writer.ToArray()))
        {
            throw new EndOfStreamException("the connection was closed before the request");
        }

        var frame = await _response.Task.WaitAsync(TimeLimit);
        _response = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return Decode<TResponse>(request, version, frame.AsMemory(FrameReader.LengthBytes));
    }

    /// <summary>Sends bytes that need not be a request.</summary>
    public void Send(byte[] bytes) => Assert.True(_requests.Writer.TryWrite(bytes));

    public string? Loss => null;

    public async ValueTask WaitAsync()
    {
        if (_unread.IsEmpty)
        {
            await _requests.Reader.WaitToReadAsync();
        }
    }

    public int Receive(Span<byte> buffer)
    {
        if (_unread.IsEmpty)
        {
            if (!_requests.Reader.TryRead(out var bytes))
            {
                return _requests.Reader.Completion.IsCompleted ? ReceiveOutcome.End : ReceiveOutcome.Nothing;
            }

            _unread = bytes;
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
    {
        _response.SetResult([.. segments.SelectMany(segment => segment.ToArray())]);
        return ValueTask.FromResult(true);
    }

    public void Dispose()
    {
        IsClosed = true;
        _requests.Writer.TryComplete();
        _response.TrySetException(new EndOfStreamException("the connection was closed before the answer"));
    }

    private static TResponse Decode<TResponse>(IRequest request, short version, ReadOnlyMemory<byte> frame)
        where TResponse : IResponse
    {
        var reader = new WireReader(frame);
        var response = ResponseDecoder.Decode(request.Api, version, ref reader, out _);
        Assert.Equal(WireError.None, reader.Error);
        return (TResponse)response!;
    }
}
