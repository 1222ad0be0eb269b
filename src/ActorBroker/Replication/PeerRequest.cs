using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Replication;

/// <summary>A request on its way to another node. It has the records of its mail where they are, and gives them back when they are sent.</summary>
internal sealed class PeerRequest : IDisposable
{
    private readonly WireWriter _frame = new();

    /// <param name="client">What this node calls itself.</param>
    public PeerRequest(short version, string client, PeerMessagesRequest body, List<ReplicaMail> mails, long bytes)
    {
        RequestEncoder.Encode(_frame, version, 0, client, body);
        (Mails, Bytes, IsAnswered) = (mails, bytes, !body.NeedsNoAnswer);
    }

    /// <summary>False: the answer to a later one says that this one has arrived, too.</summary>
    public bool IsAnswered { get; }

    /// <summary>Their records are gone once they are sent.</summary>
    public List<ReplicaMail> Mails { get; }

    /// <summary>Of all that is in it.</summary>
    public long Bytes { get; }

    /// <summary>Sends it, and ends it whatever comes of that.</summary>
    /// <exception cref="IOException">The connection is lost.</exception>
    public async Task SendAsync(IPeerConnection connection)
    {
        using (this)
        {
            await connection.SendAsync(_frame.Segments).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _frame.Dispose();
        foreach (var mail in Mails)
        {
            mail.Records?.Dispose();
        }
    }
}
