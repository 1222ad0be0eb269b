namespace ActorBroker.Client.Consuming;

/// <summary>Flow control for one partition. Buffered bytes plus outstanding credit never exceed its share of the buffer, except by the one
/// batch that a node may send on its last byte of credit.</summary>
internal sealed class StreamCredit(int shareBytes)
{
    private long _outstanding;

    /// <summary>The limit on buffered bytes plus outstanding credit.</summary>
    public int ShareBytes { get; set; } = shareBytes;

    /// <summary>Bytes received and not yet consumed.</summary>
    public long Held { get; private set; }

    /// <summary>A new stream begins. Returns its first credit, perhaps 0.</summary>
    /// <param name="limit">The node's credit limit, at least 1.</param>
    public int Open(int limit)
    {
        _outstanding = Math.Clamp(ShareBytes - Held, 0, limit);
        return (int)_outstanding;
    }

    public void Received(int bytes)
    {
        Check.That(bytes >= 0);
        _outstanding -= bytes;
        Held += bytes;
    }

    public void Consumed(int bytes)
    {
        Check.That(bytes <= Held);
        Held -= bytes;
    }

    /// <summary>Returns the credit to grant now: 0, or enough to be worth a message.</summary>
    /// <param name="limit">The node's credit limit, at least 1.</param>
    public int TakeGrant(int limit)
    {
        var target = Math.Min(ShareBytes - Held, limit);
        var due = target - _outstanding;
        if (due < Math.Min(ShareBytes, limit) / 4 || due <= 0)
        {
            return 0;
        }

        _outstanding += due;
        return (int)Math.Min(due, int.MaxValue);
    }
}
