namespace ActorBroker.Partitions.Tiering;

/// <summary>The checkpoint of remote compaction. It is part of the replicated tiering state (<c>RemoteRoot</c>), so it survives elections
/// and restarts.</summary>
/// <remarks>A restore drops the checkpoint. Compaction then only repeats some work.</remarks>
/// <param name="DeletedTo">For every tombstone before this offset, the earlier records of its key have been removed. 0 if that is known
/// only up to <c>RemoteSummary.CleanedTo</c>.</param>
/// <param name="DeletedMs">When the last pass over tombstones ended.</param>
/// <param name="Pass">Null between passes.</param>
internal readonly record struct CompactionProgress(long DeletedTo, long DeletedMs, CompactionPass? Pass)
{
    public static CompactionProgress Read(BinaryReader r) => new(r.Long(), r.Long(), r.Long() == 0 ? null : new CompactionPass(
        r.Long() != 0, r.Long(), r.Long(), r.Long(), r.Long() != 0, ObjectId.Read(r), r.Long(), r.Long() != 0));

    public void Write(BinaryWriter writer)
    {
        writer.Numbers(DeletedTo, DeletedMs, Pass is null ? 0 : 1);
        if (Pass is { } pass)
        {
            writer.Numbers(pass.MapsOnlyTombstones ? 1 : 0, pass.TombstonesEnd, pass.MappedTo, pass.MapEnd, pass.IsMapFull ? 1 : 0);
            pass.KeyMap.Write(writer);
            writer.Numbers(pass.RewrittenTo, pass.HasTombstones ? 1 : 0);
        }
    }
}

/// <summary>A pass that has begun. It maps the new keys up to <paramref name="MapEnd"/>, and then rewrites from the log start.</summary>
/// <param name="MapsOnlyTombstones">Only deleted keys are removed, which leaves the segments without such a key untouched.</param>
/// <param name="TombstonesEnd">This pass removes the tombstones before it.</param>
/// <param name="KeyMap">The object with the keys up to <paramref name="MappedTo"/>.</param>
/// <param name="HasTombstones">Tombstones remain before <paramref name="RewrittenTo"/>.</param>
internal sealed record CompactionPass(
    bool MapsOnlyTombstones, long TombstonesEnd, long MappedTo, long MapEnd, bool IsMapFull = false, ObjectId KeyMap = default,
    long RewrittenTo = 0, bool HasTombstones = false);
