using System.Buffers.Binary;
using System.Text;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.State;
using ActorBroker.Streams.Tasks;
using static ActorBroker.Streams.Windows.WindowBytes;

namespace ActorBroker.Streams.Windows;

/// <summary>Holds the events of a table join in one task until stream time has passed their grace period, and releases them in time
/// order.</summary>
/// <remarks>Store layout: (time, sequence number) → the key, the value and the headers, each with its length.</remarks>
internal sealed class GraceBuffer
{
    private readonly TaskContext _scope;
    private readonly StateStore _store;
    private readonly long _graceMs;
    private readonly Action<InputRecord> _release;
    private readonly PriorityQueue<byte[], byte[]> _held = new(ByteOrder.Instance);
    private long _sequence;

    public GraceBuffer(OperatorClock clock, StateStore store, long graceMs, Action<InputRecord> release)
    {
        (_scope, _store, _graceMs, _release) = (clock.Scope, store, graceMs, release);
        clock.OnAdvanced(ReleaseDue, emitsResults: graceMs > 0);
        StoredTime.Register(_scope, store, Load);
    }

    /// <summary>Whether events wait only for rows that other tasks move here, which the task may know to have arrived before its time
    /// says so.</summary>
    public bool AwaitsOnlyMoves
    {
        get;
        init
        {
            field = value;
            if (value) _scope.Releases.Add(ReleaseDue);
        }
    }

    /// <summary>An event that is too far in the future to have advanced the task's time does not wait either.</summary>
    public bool MustHold(long timeMs) => !IsDue(timeMs) && (_graceMs > 0 || timeMs <= _scope.NewestMs);

    public void Hold(byte[] key, byte[] value, long timeMs, IReadOnlyList<RecordHeader> headers)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var part in (byte[]?[])[key, value, .. headers.SelectMany(each => new[] { Encoding.UTF8.GetBytes(each.Key), each.Value })])
        {
            writer.Write7BitEncodedInt(part is null ? 0 : part.Length + 1);
            writer.Write(part ?? []);
        }

        var storeKey = TimeThenKey(timeMs, ValueOf(_sequence++, []));
        _store.Put(storeKey, bytes.ToArray());
        _held.Enqueue(storeKey, storeKey);
    }

    private bool IsDue(long timeMs) => timeMs + _graceMs <= _scope.CompleteMs || (AwaitsOnlyMoves && _scope.AreRowsMovedIn);

    private void ReleaseDue()
    {
        while (_held.TryPeek(out var storeKey, out _) && IsDue(ReadTime(storeKey)))
        {
            _held.Dequeue();
            if (_store.Get(storeKey) is not { } stored)
            {
                continue;    // the event failed in another operator, and was undone
            }

            _store.Put(storeKey, null);
            var (parts, from) = (PartsOf(stored), new TopicPartition(_store.Name, _scope.Partition));
            var headers = parts.Skip(2).Chunk(2).Select(each => new RecordHeader(Encoding.UTF8.GetString(each[0]!), each[1]));
            _scope.Operator = _store.Name;
            _scope.Attempt(new InputRecord(from, Offset.None, ReadTime(storeKey), parts[0], parts[1], [.. headers]), _release);
        }
    }

    private static List<byte[]?> PartsOf(byte[] stored)
    {
        using var reader = new BinaryReader(new MemoryStream(stored));
        List<byte[]?> parts = [];
        while (reader.BaseStream.Position < stored.Length)
        {
            parts.Add(reader.Read7BitEncodedInt() is > 0 and var length ? reader.ReadBytes(length - 1) : null);
        }

        return parts;
    }

    private void Load()
    {
        _held.Clear();
        foreach (var (storeKey, _) in _store.All)
        {
            _held.Enqueue(storeKey, storeKey);
            _sequence = Math.Max(_sequence, BinaryPrimitives.ReadInt64BigEndian(storeKey.AsSpan(sizeof(long))) + 1);
        }
    }
}
