using ActorBroker.Ingest;
using Microsoft.AspNetCore.Http;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace ActorBroker.Node;

/// <summary>The steps that all protocols take for one request: read the body, charge the sender, and store the records.</summary>
/// <remarks>Owner: the request; one thread at a time.</remarks>
internal sealed class IngestRequest(HttpContext http, IngestServices services, RequestMemory memory, int bodyBytesMax)
{
    public static readonly TimeSpan BodyTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Any client can use a write key, so its requests are smaller. SDKs send batches of up to 500 KB.</summary>
    private const int PublicBodyBytesMax = 4 * ByteSizes.MiB, PublicMemoryMax = 32 * ByteSizes.MiB;

    /// <summary>What a request or a rejected item costs a write key at least, because of the CPU time that it takes.</summary>
    private const int ChargedBytesMin = 512;

    /// <summary>Outlasts a failover, and ends before the 10 s after which exporters give up.</summary>
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(8);

    public HttpContext Http => http;

    public IngestServices Services => services;

    public RequestMemory Memory => memory;

    public RecordSet Records { get; } = new(memory);

    /// <summary>The limit before and after decompression.</summary>
    public int BodyBytesMax { get; private set; } = bodyBytesMax;

    /// <summary>The size after decompression, once the body is read.</summary>
    public int BodyBytes { get; private set; }

    public Task Writing { get; private set; } = Task.CompletedTask;

    public void LimitAsPublic() => (BodyBytesMax, memory.BytesMax) = (Math.Min(BodyBytesMax, PublicBodyBytesMax), PublicMemoryMax);

    public async Task<ArraySegment<byte>> ReadBodyAsync()
    {
        if (http.Request.Headers.ContentEncoding is [{ } encoding, ..] && encoding.ToUpperInvariant() is not ("GZIP" or "IDENTITY" or ""))
        {
            throw new HttpRefusal(Status415UnsupportedMediaType, "The body's Content-Encoding is not supported. Send gzip, or none.");
        }

        using var timeout = new CancellationTokenSource(BodyTimeout);
        return Decompress(await RequestBody.ReadAsync(http.Request.Body, http.Request.ContentLength, BodyBytesMax, memory, timeout.Token));
    }

    public ArraySegment<byte> Decompress(ArraySegment<byte> body)
    {
        body = RequestBody.Decompress(body, BodyBytesMax, memory);
        BodyBytes = body.Count;
        return body;
    }

    /// <summary>Charges the body to the key, runs <paramref name="encode"/>, and charges whatever that has cost beyond the body.</summary>
    /// <param name="rate">Null: the sender has no write key, and its quota applies.</param>
    public void Encode(WriteKeyRate? rate, IngestTarget target, Action encode)
    {
        Records.RequiresKeys = services.IsCompacted(target.Topic);
        if (rate is null)
        {
            target.Caller.Produce(services.Node.Services, BodyBytes);
            encode();
            return;
        }

        var (client, charged) = (http.Connection.RemoteIpAddress, Math.Max(BodyBytes, ChargedBytesMin));
        rate.Admit(client, charged);
        try
        {
            encode();
        }
        finally
        {
            rate.Add(client, Math.Max(0, Records.Bytes + ((long)Records.Rejected * ChargedBytesMin) - charged));
        }
    }

    /// <summary>Completes when the records are committed. The write goes on if the client disconnects, as a closing page does.</summary>
    public async Task StoreAsync(IngestTarget target)
    {
        var writing = services.TryWriteAsync(target, Records);
        await (Writing = writing).WaitAsync(CommitTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (writing.IsCompleted && await writing) return;

        // The cause may name nodes and partitions, which a public port does not show.
        throw new HttpRefusal(
            Status503ServiceUnavailable,
            $"Topic {target.Topic} has not committed the records, though it may store some. Send them again. If that fails too, the "
                + "node's log has the cause.");
    }
}
