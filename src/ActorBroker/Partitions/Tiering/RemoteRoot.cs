using ActorBroker.Log;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Tiering;

/// <summary>The replicated state of a partition's remote tier. Its size is constant: the manifest has the list of segments.</summary>
/// <param name="Epoch">The epoch of the leader that proposed it. Roots are ordered by epoch and sequence.</param>
/// <param name="FirstEpoch">Older objects belong to replicas that were lost altogether, and are never collected.</param>
/// <param name="Start">The start of the whole log.</param>
/// <param name="Floor">Below it the local log has only placeholders, after a restore or an unclean election.</param>
/// <param name="IsOff">Tiering was turned off, and the log is local again.</param>
/// <param name="HasGarbage">Objects with records may await deletion, so a new leader writes a manifest and sweeps.</param>
internal sealed record RemoteRoot(
    int Epoch, long Sequence, int FirstEpoch, long Start, long Floor, bool IsOff, bool HasGarbage, ManifestRef Manifest,
    RemoteSummary Summary)
{
    /// <summary>Encoded last, and only if there is one.</summary>
    public SweepPlan Sweep { get; init; }

    /// <summary>Where the next upload begins.</summary>
    public Offset End => new(Math.Max(Start, Summary.End));

    /// <summary>An earlier version has put a future timestamp into the summary. A new manifest replaces it with the upload time.</summary>
    private bool WaitsForFutureRecord =>
        Summary.OldestBytes > 0 && Math.Max(Summary.OldestMs, Summary.DirtyNewestMs) > Manifest.Id.Stamp + UpkeepTime.AheadMaxMs;

    public static RemoteRoot New(int epoch, long start) => new(epoch, 0, epoch, start, 0, false, false, default, new RemoteSummary());

    public static RemoteRoot? Decode(byte[] bytes) => RemoteCoding.Decode(bytes, r => new RemoteRoot(
        r.Int(), r.Long(), r.Int(), r.Long(), r.Long(), r.Long() != 0, r.Long() != 0, new ManifestRef(ObjectId.Read(r), r.Int()),
        RemoteSummary.Read(r))
    {
        Sweep = r.BaseStream.Position < r.BaseStream.Length ? new(r.Long(), r.Int()) : default,
    });

    public byte[] Encode() => RemoteCoding.Encode(writer =>
    {
        writer.Numbers(Epoch, Sequence, FirstEpoch, Start, Floor, IsOff ? 1 : 0, HasGarbage ? 1 : 0);
        Manifest.Id.Write(writer);
        writer.Numbers(Manifest.Length);
        Summary.Write(writer);
        if (Sweep != default)
        {
            writer.Numbers(Sweep.AtMs, Sweep.Step);
        }
    });

    public bool IsAfter(RemoteRoot other) => (Epoch, Sequence).CompareTo((other.Epoch, other.Sequence)) > 0;

    /// <summary>A leader that missed the uncommitted first root may have moved the local start past it.</summary>
    /// <remarks>Once there is a manifest, such a hole is damage: readers get an error, and no object is deleted.</remarks>
    public Offset StartWith(Offset localStart) => IsOff || (localStart > End && Manifest == default) ? localStart : new Offset(Start);

    /// <param name="pendingBytes">Not uploaded yet. Records in both tiers count once.</param>
    /// <param name="startMax">Delayed records or the topic's table still need the records from here on.</param>
    public bool IsExpiryDue(TopicSettings topic, long pendingBytes, long startMax, long nowMs) =>
        (Start > Summary.Start && (Manifest != default || topic.Tiering.Uploads)) || WaitsForFutureRecord
        || (Summary.OldestBytes > 0 && (Summary.OldestEnd <= Start || (Summary.OldestEnd <= startMax
            && RemoteSummary.IsExpired(topic, Summary.OldestMs, Summary.Bytes + pendingBytes - Summary.OldestBytes, nowMs))));
}
