using ActorBroker.Log;

namespace ActorBroker.Cli.Backup;

/// <summary>Reads the batches that a backup has of one partition, through all its files.</summary>
/// <param name="folder">Of the partition.</param>
/// <param name="partition">As <see cref="PartitionInventory"/> has found it.</param>
internal sealed class StoredBatches(BackupPath folder, BackedUpPartition partition) : IDisposable
{
    private BatchFileReader? _file;
    private BackedUpFile? _seen;
    private int _next;
    private int _count;

    /// <summary>Time of the youngest record in the last batch, in ms since 1970.</summary>
    public long NewestMs { get; private set; }

    /// <summary>The last batch; valid until the next is read.</summary>
    public ReadOnlyMemory<byte> Current => _file!.Current;

    /// <summary>How many records are before it.</summary>
    public long Rank { get; private set; }

    /// <summary>How many records are up to the end of it.</summary>
    public long RankAfter => Rank + _count;

    /// <summary>Goes on behind so many records, without a look into the files before them.</summary>
    /// <returns>False: no batch ends there.</returns>
    public async ValueTask<bool> SkipAsync(long records, CancellationToken cancellationToken)
    {
        Check.That(_file is null);
        while (_next < partition.Files.Count && Rank + partition.Files[_next].Records <= records) Rank += partition.Files[_next++].Records;
        while (RankAfter < records && await NextAsync(cancellationToken)) continue;
        return RankAfter == records;
    }

    /// <returns>False: there is none.</returns>
    /// <exception cref="DamagedBackupException">A checksum is wrong: the batch's own, or with the last batch of a file that of the file, which covers offsets as well.</exception>
    public async ValueTask<bool> NextAsync(CancellationToken cancellationToken)
    {
        (Rank, _count) = (RankAfter, 0);
        while (_file is null || _file.Position >= partition.Files[_next - 1].Bytes)
        {
            _file?.Dispose();
            _file = null;
            if (_next == partition.Files.Count) return false;
            _seen = new BackedUpFile { From = partition.Files[_next].From };
            _file = new BatchFileReader(PathOf(_next++));
        }

        if (!await _file.NextAsync(cancellationToken)) throw Damaged(_file.Position, $"{_file.Error}");
        Look(Current.Span);
        return true;
    }

    /// <summary>Reads the rest of the last batch's file, so that its checksum is known to be right.</summary>
    /// <exception cref="DamagedBackupException">It is wrong.</exception>
    public async ValueTask FinishFileAsync(CancellationToken cancellationToken)
    {
        while (_file is not null && _file.Position < partition.Files[_next - 1].Bytes) await NextAsync(cancellationToken);
    }

    public void Dispose() => _file?.Dispose();

    private BackupPath PathOf(int file) => folder / PartitionInventory.FileName(partition.Files[file].From);

    private void Look(ReadOnlySpan<byte> bytes)
    {
        Check.That(BatchView.ReadHeader(bytes, int.MaxValue, out var batch) == BatchError.None);
        (_count, NewestMs) = (batch.RecordCount, batch.MaxTimestamp);
        var file = partition.Files[_next - 1];
        _seen!.Add(batch);
        if (_seen.Bytes >= file.Bytes && (_seen.Bytes, _seen.Checksum) != (file.Bytes, file.Checksum)) throw Damaged(0, "its checksum is wrong");
    }

    private DamagedBackupException Damaged(long at, string why) => new(
        $"'{PathOf(_next - 1)}' is damaged at byte {at} ({why}): take it from a copy of the folder, or restore the other topics with --topics; `actorbroker backup --check` finds all damage");
}
