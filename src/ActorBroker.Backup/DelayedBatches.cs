using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Log;

namespace ActorBroker.Backup;

/// <summary>Backs up the pending delayed records of a partition: the control batches that hold and release them, and the markers of their
/// transactions. At their old offsets, these give a restored partition the same pending records.</summary>
/// <remarks>Each backup replaces the file <c>topics/TOPIC@N/delayed/PARTITION/NUMBER.log</c> by one with the next number.</remarks>
internal sealed class DelayedBatches(BackupFolder folder, BackedUpTopic topic, int partition)
{
    private const int FetchBytes = 4 * ByteSizes.MiB;

    private readonly BackupPath _path = folder.FolderOf(topic) / "delayed" / $"{partition}";
    private readonly HashSet<long> _openTransactions = [];
    private BackedUpFile? _copy;

    public BackedUpTopic Topic => topic;

    /// <summary>The user may not read pending delayed records.</summary>
    public bool IsDenied { get; private set; }

    private BackedUpPartition Stored => new() { Files = topic.Delayed.TryGetValue(partition, out var file) ? [file] : [] };

    /// <exception cref="DamagedBackupException">A file of the topic is damaged.</exception>
    public static async Task CheckAsync(BackupFolder folder, BackedUpTopic topic, CancellationToken ct)
    {
        foreach (var each in topic.Delayed.Keys.Select(number => new DelayedBatches(folder, topic, number)))
        {
            await PartitionInventory.TakeAsync(each._path, each.Stored.Copy(), isThorough: true, _ => { }, ct);
        }
    }

    public StoredBatches Open() => new(_path, Stored);

    /// <summary>Writes what was pending when the partition ended at <paramref name="end"/>.</summary>
    public async Task CopyAsync(BrokerAdmin admin, long end, CancellationToken ct)
    {
        var log = new PartitionBatches(admin, new(topic.Name, partition)) { IsolationLevel = IsolationLevel.ReadUncommitted };
        var copy = new BackedUpFile { From = (topic.Delayed.GetValueOrDefault(partition)?.From ?? 0) + 1 };
        var path = _path / PartitionInventory.FileName(copy.From);
        FileStream? file = null;
        try
        {
            var again = new Backoff(admin.Options.Clock, admin.Options.RequestTimeout);
            for (long next = 0; next < end || _openTransactions.Count > 0;)
            {
                var fetched = await log.FetchAsync(
                    new Offset(next), FetchBytes, next == 0 ? LinkNames.FromPending : LinkNames.WithDelayed, ct: ct);
                var before = next;
                foreach (var batch in new BatchSequence(fetched.Records.GetValueOrDefault().Span, int.MaxValue))
                {
                    next = batch.NextOffset.Value;
                    if (IsNeeded(batch, end))
                    {
                        file ??= path.OpenWrite(0);
                        file.Write(batch.Bytes);
                        copy.Add(batch);
                    }
                }

                if (next == 0)
                {
                    break;    // nothing is pending
                }

                if (next > before)
                {
                    again = new Backoff(admin.Options.Clock, admin.Options.RequestTimeout);
                }
                else if (!await again.WaitAsync(ct))
                {
                    throw new BackupException(
                        $"could not read the delayed records of {log.Partition} at offset {next}: repeat the command");
                }
            }

            await (file is null ? Task.CompletedTask : path.CommitAsync(file));
            _copy = copy;
        }
        catch (BrokerException denied) when (KafkaErrors.Parse(denied.Reason)?.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            // An earlier backup's file must go: a restore would deliver again what was released since then.
            (IsDenied, _copy) = (true, new BackedUpFile { From = copy.From });
        }
        catch (BrokerException refused) when (refused.Error is SessionError.NotAllowed or SessionError.UnknownTopicOrPartition)
        {
            // The copy of the topic's records reports both.
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Enters the new file in the catalog. The records that it marks as released must be in the backup by now.</summary>
    public void Commit()
    {
        if (_copy is { Bytes: > 0 })
        {
            topic.Delayed[partition] = _copy;
        }
        else if (_copy is not null)
        {
            topic.Delayed.Remove(partition);
        }
    }

    /// <summary>Deletes the files that the saved catalog does not name.</summary>
    public void DeleteReplaced() => PartitionInventory.Truncate(_path, Stored);

    private bool IsNeeded(BatchView batch, long end)
    {
        if (!CopiedBatches.IsDelayed(batch, out var producerId))
        {
            return batch.IsControl && _openTransactions.Remove(batch.ProducerId);
        }

        // The records of a transaction are held one offset before the batch that they were sent in.
        if ((producerId < 0 ? batch.BaseOffset : batch.NextOffset).Value >= end)
        {
            return false;
        }

        if (producerId >= 0)
        {
            _openTransactions.Add(producerId);
        }

        return true;
    }
}
