using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Repair;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using Akka.Actor;

namespace ActorBroker.Partitions.Keys;

/// <summary>One <see cref="ReadKeys"/> request. It finds the offsets in the index when it arrives, and reads their records once the leader
/// is confirmed.</summary>
/// <remarks>Owner: the partition's actor, and then the task that reads from the object store.</remarks>
internal sealed class KeyRead(ReadKeys command, KeyedLog keys, Replica replica, PartitionContext context)
{
    /// <summary>Bounds a turn of the actor: the records to read for a request, and the obsolete entries to skip for a key.</summary>
    private const int RecordsMax = 4096, SkippedMax = 64 * 1024;

    private readonly List<Lookup> _lookups = new(command.Lookups.Count);
    private readonly List<Lookup> _remote = [];
    private int _next;
    private bool _isDamaged;

    public RequestId Id => command.Id;

    private IKeyIndex Index => keys.Index;

    /// <summary>The client retries, and then learns from the index what it waits for.</summary>
    private FetchRefused Undecodable => new(Id, FetchError.Overloaded, Offset.None, Offset.None);

    public void Plan()
    {
        foreach (var asked in command.Lookups)
        {
            var lookup = new Lookup(asked, command.BytesMax, command.Memory);
            _lookups.Add(lookup);
            if (!keys.IsComplete)
            {
                (lookup.Result.Reason, _isDamaged) = (keys.WhyIncomplete, keys.HasUndecodable);
            }
            else if (Index.TryFindLast(lookup.Hash, EntryFilter.Committed, out var last)
                && (lookup.Result.Reason = VersionStamper.WhyProvisional(keys, last)) is null)
            {
                (lookup.Result.Version, lookup.LastOffset) = (last.Version, last.Offset);
                var erased = KeyHistory.Erased(Index, lookup.Hash);
                lookup.Result.ErasedVersion = Math.Min(erased.Version, last.Version);
                if (asked is { RecordsMax: > 0, FromVersion: 0 })
                {
                    PlanLatest(lookup, last, erased.End);
                }
                else if (asked.RecordsMax > 0)
                {
                    PlanHistory(lookup, erased.End, Math.Min(asked.RecordsMax, Math.Max(1, RecordsMax / command.Lookups.Count)));
                }
            }
        }
    }

    /// <returns>False if it needs another turn.</returns>
    public bool TryComplete(IActorRef client, IActorRef self, TurnBudget turn)
    {
        try
        {
            for (; _next < _lookups.Count; _next++)
            {
                if (turn.IsSpent) return false;
                var lookup = _lookups[_next];
                lookup.SkipBefore(replica.Tier.Start.Value);
                if (lookup.Next is { } first && replica.Tier.IsRemote(first))
                {
                    _remote.Add(lookup);
                }
                else if (!TryReadLocal(lookup))
                {
                    client.Tell(Undecodable, self);
                    return true;
                }

                turn.Spend(lookup.ReadBytes);
            }

            foreach (var lookup in _remote)
            {
                lookup.IsSuperseded = keys.MayBeCompacted && IsSuperseded(lookup);
            }
        }
        catch (LogCorruptException cause) when (cause.Range is { } range)
        {
            client.Tell(new FetchRefused(Id, DamagedReads.ErrorFor(context, range), Offset.None, Offset.None), self);
            return true;
        }

        if (_remote.Count == 0)
        {
            client.Tell(Reply(), self);
        }
        else
        {
            CompleteRemote(client, self);
        }

        return true;
    }

    private void CompleteRemote(IActorRef client, IActorRef self)
    {
        var (from, end, manifest) = (_remote.Min(lookup => lookup.Next!.Value), replica.Tier.LocalStart, replica.Tier.Root?.Manifest);
        var mayBeCompacted = keys.MayBeCompacted;
        _ = replica.Tier.Requests.ReadAsync(Id, from, isLeader: true, ReadRemoteAsync).PipeTo(client, self);

        async Task<IReply> ReadRemoteAsync(RemoteReader reader)
        {
            foreach (var lookup in _remote)
            {
                while (lookup.Next is { } next && next < end && !lookup.IsFull)
                {
                    using var batch = (await reader.ReadAsync(next.Value, bytesMax: 1, minOneBatch: true)).Read.Batches;
                    if (!lookup.TryTake(batch))
                    {
                        replica.Tier.Undecodable.Add(UndecodableObjects.In(batch!.Bytes.Span));
                        return Undecodable;
                    }
                }

                lookup.IsSuperseded |= mayBeCompacted && replica.Tier.Root?.Manifest != manifest;
                lookup.RetryIfMissing();
            }

            return Reply();
        }
    }

    private KeysRead Reply()
    {
        context.Metrics.Traffic.CountRequest(context.Name.Partition, bytes: 0);
        context.Metrics.Traffic.CountKeyReads(_lookups.Count(static lookup => lookup.Result.Reason is null));
        return new(Id, _lookups.ConvertAll(lookup => lookup.Finish())) { IsDamaged = _isDamaged };
    }

    private bool TryReadLocal(Lookup lookup)
    {
        while (lookup.Next is { } next && !lookup.IsFull)
        {
            using var batch = replica.Log.ReadBatch(next);
            if (!lookup.TryTake(batch))
            {
                keys.OnUndecodable(next);
                return false;
            }
        }

        lookup.IsSuperseded = lookup.IsLatestMissing && IsSuperseded(lookup);
        lookup.RetryIfMissing();
        return true;
    }

    /// <summary>Otherwise a missing record is gone for good: the index may never have seen the tombstone that has removed it.</summary>
    private bool IsSuperseded(Lookup lookup) =>
        !Index.TryFindLast(lookup.Hash, EntryFilter.Committed, out var last) || last.Offset != lookup.LastOffset;

    private bool IsErased(KeyEntry record, long erasedEnd) => record.Offset < erasedEnd || KeyHistory.IsRecordErased(Index, record.Offset);

    private void PlanLatest(Lookup lookup, KeyEntry last, long erasedEnd)
    {
        // A carried version above its record's own is that of a later record, which is gone.
        var record = last;
        var isLatest = !last.Is(KeyEntryKind.Carried)
            || (Index.TryFindLast(lookup.Hash, EntryFilter.Committed with { OnlyRecords = true }, out record)
                && (record.Is(KeyEntryKind.Counted) || record.Version >= last.Version));
        if (isLatest && !IsErased(record, erasedEnd))
        {
            lookup.Wanted.Add((record.Offset, last.Version));
            lookup.IsLatestValue = !record.Is(KeyEntryKind.Tombstone) && record.Offset >= replica.Tier.Start.Value;
        }
    }

    private void PlanHistory(Lookup lookup, long erasedEnd, int recordsMax)
    {
        var skipped = 0;
        foreach (var (entry, version, isGone) in KeyHistory.Read(keys, replica.Tier, lookup.Hash, lookup.Asked.FromVersion))
        {
            if (lookup.Wanted.Count == recordsMax || skipped == SkippedMax)
            {
                lookup.Result.NextVersion = version;
                return;
            }

            if (isGone || IsErased(entry, erasedEnd))
            {
                skipped++;
            }
            else
            {
                lookup.Wanted.Add((entry.Offset, version));
            }
        }
    }

    /// <summary>The records of one key, as they are collected.</summary>
    private sealed class Lookup(KeyLookup asked, int bytesMax, KeyReplyMemory memory)
    {
        /// <summary>A key's records may each be in a large batch of their own.</summary>
        private const int ReadBytesPerByte = 16;

        private int _taken;
        private long _bytes;
        private bool _lacksMemory;

        public KeyLookup Asked => asked;

        public KeyHash Hash { get; } = KeyHash.Of(asked.Key);

        public ListOffsetsResponse.KeyResultData Result { get; } = new();

        public List<(long Offset, long Version)> Wanted { get; } = [];

        /// <summary>The offset of the key's last entry when the read was planned.</summary>
        public long LastOffset { get; set; }

        /// <summary>The latest record is wanted, and only a later record can make compaction remove it.</summary>
        public bool IsLatestValue { get; set; }

        /// <summary>The key may have got another entry since the read was planned.</summary>
        public bool IsSuperseded { get; set; }

        public bool IsLatestMissing => asked.FromVersion == 0 && Wanted.Count > Result.Records.Count;

        public Offset? Next => _taken < Wanted.Count ? new Offset(Wanted[_taken].Offset) : null;

        /// <summary>The decompressed size of the batches that were read.</summary>
        public long ReadBytes { get; private set; }

        public bool IsFull => !HasRoom || memory.IsFull || ReadBytes >= (long)bytesMax * ReadBytesPerByte;

        private bool HasRoom => _bytes < bytesMax && !_lacksMemory;

        public void SkipBefore(long start)
        {
            while (Next?.Value < start)
            {
                _taken++;
            }
        }

        /// <summary>Takes the wanted records from the batch at <see cref="Next"/>. Compaction may have removed them.</summary>
        /// <returns>False if they cannot be decoded.</returns>
        public bool TryTake(BatchLease? lease)
        {
            var before = _taken;
            if (lease is not null && BatchView.ReadHeader(lease.Bytes.Span, lease.Length, out var batch) == BatchError.None)
            {
                using var records = new RecordReader(batch);
                ReadBytes += BatchView.HeaderBytes + records.PayloadBytes;
                while (!batch.IsControl && Next < batch.NextOffset && HasRoom && records.MoveTo(Next.Value))
                {
                    var record = records.Current;
                    SkipBefore(record.Offset.Value);
                    if (Next == record.Offset)
                    {
                        _lacksMemory = !memory.TryTake(record.SizeInBytes);
                        if (_lacksMemory) return true;
                        Add(record, Wanted[_taken++].Version);
                    }
                }

                if (records.Error != BatchError.None) return false;
                SkipBefore(_bytes < bytesMax ? batch.NextOffset.Value : 0);
            }

            _taken = Math.Max(_taken, before + 1);
            return true;
        }

        public void RetryIfMissing()
        {
            if (Next is not null && Result.Records.Count == 0 && (_lacksMemory || memory.IsFull))
            {
                Result.Reason = memory.WhyRefused;
            }
            else if (IsSuperseded && IsLatestValue && IsLatestMissing)
            {
                Result.Reason = "the key's latest record was replaced during the read";
            }
        }

        public ListOffsetsResponse.KeyResultData Finish()
        {
            Result.NextVersion = _taken < Wanted.Count ? Wanted[_taken].Version : Result.NextVersion;
            return Result;
        }

        private void Add(in Record record, long version)
        {
            if (record.Key.IsNull || !record.Key.Span.SequenceEqual(asked.Key))
            {
                return;    // another key with the same hash
            }

            var data = new ListOffsetsResponse.KeyRecordData
            {
                Version = version,
                Offset = record.Offset.Value,
                Timestamp = record.Timestamp,
                Value = Copy(record.Value),
            };
            foreach (var header in record.Headers)
            {
                if (!VersionHeaders.IsVersion(header.KeyUtf8))
                {
                    data.Headers.Add(new() { Name = header.KeyUtf8.ToArray(), Value = Copy(header.Value) });
                }
            }

            Result.Records.Add(data);
            _bytes += record.SizeInBytes;
        }

        private static ReadOnlyMemory<byte>? Copy(NullableBytes bytes) => bytes.IsNull ? default(ReadOnlyMemory<byte>?) : bytes.ToArray();
    }
}
