using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Reports the end of a connection's input only after its last bytes have been examined. Kestrel would otherwise discard a whole
/// request whose client has closed right after sending it, as a browser that quits does.</summary>
internal sealed class LingeringInput(IDuplexPipe transport, CancellationToken closed) : PipeReader, IDuplexPipe
{
    /// <summary>Null until the input has ended.</summary>
    private SequencePosition? _end;
    private bool _isExamined;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    /// <summary>Is cancelled when either side closes the connection, which <see cref="HttpContext.RequestAborted"/> does not show.
    /// </summary>
    public CancellationToken Closed => closed;

    public static ConnectionDelegate Before(ConnectionDelegate serve) => connection =>
    {
        var input = new LingeringInput(connection.Transport, connection.ConnectionClosed);
        connection.Features.Set(input);

        // Kestrel begins no request once this token is cancelled, so it must learn of the close from the input alone.
        (connection.Transport, connection.ConnectionClosed) = (input, CancellationToken.None);
        return serve(connection);
    };

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        WithoutEarlyEnd(await transport.Input.ReadAsync(cancellationToken).ConfigureAwait(false));

    public override bool TryRead(out ReadResult result)
    {
        var hasRead = transport.Input.TryRead(out result);
        if (hasRead) result = WithoutEarlyEnd(result);
        return hasRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _isExamined |= examined.Equals(_end);
        transport.Input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => transport.Input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => transport.Input.Complete(exception);

    private ReadResult WithoutEarlyEnd(ReadResult read)
    {
        if (!read.IsCompleted || read.Buffer.IsEmpty || _isExamined) return read;

        _end = read.Buffer.End;
        return new(read.Buffer, read.IsCanceled, isCompleted: false);
    }
}
