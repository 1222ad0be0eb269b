using System.Diagnostics.CodeAnalysis;
using ActorBroker.Kafka.Wire;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>Encodes the two Raft messages that every replicated batch causes, without building a
/// <see cref="Kafka.Messages.PeerRaftMessage"/>. The bytes are the same; all other messages are left to that class.</summary>
internal static class AppendCoding
{
    private const int RequestTag = 2;
    private const int ResponseTag = 4;
    private const int ControlsBeforeTag = 6;

    /// <summary>The fields of each struct, and its own tag count.</summary>
    private const int RequestBytes = (5 * sizeof(long)) + (4 * sizeof(int)) + 2;
    private const int ResponseBytes = (3 * sizeof(long)) + (2 * sizeof(int)) + 3;

    /// <returns>False: it is another message, and nothing is written.</returns>
    public static bool TryWrite(WireWriter writer, Guid group, RaftMessage message)
    {
        switch (message)
        {
            case AppendRequest { Memberships.IsEmpty: true, Controls.IsEmpty: true } request:
                WriteHeader(writer, group, message, tags: request.ControlsBefore == 0 ? 1 : 2);
                Write(writer, request);
                return true;
            case AppendResponse response:
                WriteHeader(writer, group, message, tags: 1);
                Write(writer, response);
                return true;
            default:
                return false;
        }
    }

    /// <returns>False: it is another message or a damaged one, and the reader has not moved.</returns>
    public static bool TryRead(ref WireReader source, out Guid group, [NotNullWhen(true)] out RaftMessage? message)
    {
        var reader = source;
        group = reader.ReadUuid();
        var (from, to, epoch) = (ReadReplica(ref reader), ReadReplica(ref reader), reader.ReadInt32());
        var memberships = reader.ReadArrayCount(isFlexible: true, elementBytesMin: 1);
        message = (memberships, reader.ReadUnsignedVarInt(), reader.ReadUnsignedVarInt(), reader.ReadUnsignedVarInt()) switch
        {
            (0, (1 or 2) and var tags, RequestTag, RequestBytes) => ReadRequest(ref reader, from, to, epoch, hasControlsBefore: tags == 2),
            (0, 1, ResponseTag, ResponseBytes) => ReadResponse(ref reader, from, to, epoch),
            _ => null,
        };
        if (message is null || reader.Error != WireError.None)
        {
            return false;
        }

        source = reader;
        return true;
    }

    private static void WriteHeader(WireWriter writer, Guid group, RaftMessage message, int tags)
    {
        writer.WriteUuid(group);
        writer.WriteInt32(message.From.Node);
        writer.WriteInt32(message.From.Incarnation);
        writer.WriteInt32(message.To.Node);
        writer.WriteInt32(message.To.Incarnation);
        writer.WriteInt32(message.Epoch);
        writer.WriteArrayCount(0, isFlexible: true);
        writer.WriteUnsignedVarInt((uint)tags);
    }

    private static void Write(WireWriter writer, AppendRequest request)
    {
        writer.WriteUnsignedVarInt(RequestTag);
        writer.WriteUnsignedVarInt(RequestBytes);
        writer.WriteInt64(request.FromOffset);
        writer.WriteInt32(request.PrevEpoch);
        writer.WriteInt64(request.EndOffset);
        writer.WriteInt32(request.EntriesEpoch);
        writer.WriteInt64(request.Commit);
        writer.WriteInt64(request.LogStart);
        writer.WriteInt64(request.SentAt);

        // RegainedAfter tells a follower that it has recovered the entries that a power loss cost it.
        writer.WriteInt32(request.RegainedAfter);
        writer.WriteInt32(request.LossEpoch);
        writer.WriteBool(request.IsLast);
        writer.WriteUnsignedVarInt(0);
        if (request.ControlsBefore != 0)
        {
            writer.WriteUnsignedVarInt(ControlsBeforeTag);
            writer.WriteUnsignedVarInt(sizeof(long));
            writer.WriteInt64(request.ControlsBefore);
        }
    }

    private static void Write(WireWriter writer, AppendResponse response)
    {
        writer.WriteUnsignedVarInt(ResponseTag);
        writer.WriteUnsignedVarInt(ResponseBytes);
        writer.WriteInt8((sbyte)response.Outcome);
        writer.WriteInt64(response.RequestOffset);
        writer.WriteInt64(response.EndOffset);
        writer.WriteInt32(response.HintEpoch);
        writer.WriteInt64(response.SentAt);
        writer.WriteInt32(response.PowerCuts);
        writer.WriteBool(response.IsQuiesced);
        writer.WriteUnsignedVarInt(0);
    }

    private static ReplicaId ReadReplica(ref WireReader reader) => new(reader.ReadInt32(), reader.ReadInt32());

    private static AppendRequest? ReadRequest(ref WireReader reader, ReplicaId from, ReplicaId to, int epoch, bool hasControlsBefore)
    {
        var (fromOffset, prevEpoch, end, entriesEpoch) = (reader.ReadInt64(), reader.ReadInt32(), reader.ReadInt64(), reader.ReadInt32());
        var (commit, logStart, sentAt) = (reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64());
        var (regainedAfter, lossEpoch, isLast) = (reader.ReadInt32(), reader.ReadInt32(), reader.ReadBool());
        if (reader.ReadInt8() != 0
            || (hasControlsBefore && (reader.ReadUnsignedVarInt(), reader.ReadUnsignedVarInt()) is not (ControlsBeforeTag, sizeof(long))))
        {
            return null;
        }

        return new(
            from, to, epoch, fromOffset, prevEpoch, end, entriesEpoch, [], commit, logStart, sentAt, regainedAfter, lossEpoch, isLast)
        {
            ControlsBefore = hasControlsBefore ? reader.ReadInt64() : 0,
        };
    }

    private static AppendResponse? ReadResponse(ref WireReader reader, ReplicaId from, ReplicaId to, int epoch)
    {
        var response = new AppendResponse(
            from, to, epoch, (AppendOutcome)reader.ReadInt8(), RequestOffset: reader.ReadInt64(), EndOffset: reader.ReadInt64(),
            HintEpoch: reader.ReadInt32(), SentAt: reader.ReadInt64(), PowerCuts: reader.ReadInt32(), IsQuiesced: reader.ReadBool());
        return reader.ReadInt8() == 0 && Enum.IsDefined(response.Outcome) ? response : null;
    }
}
