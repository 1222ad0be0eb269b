using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Undo;

namespace ActorBroker.Sessions.Handlers.Extensions;

/// <summary>Returns batches of this node's copy of a partition in the trash.</summary>
internal sealed class ReadTrashEntryHandler() : RequestHandler<ReadTrashEntryRequest>(ApiKey.ReadTrashEntry)
{
    /// <summary>As in a fetch, records that may not be due yet need a permission on the cluster.</summary>
    private static readonly RequiredPermission ForDelayed = RequiredPermission.OnCluster(AccessOperation.DescribeConfigs);

    protected override void Handle(PendingRequest request, ReadTrashEntryRequest body)
    {
        if (body.PartitionIndex < 0)
        {
            request.Refuse(body, ErrorCode.InvalidRequest, $"there is no partition {body.PartitionIndex}: partitions are numbered from 0");
            return;
        }

        if (TrashRequests.Find(request.Node, body.EntryId, body.Topic) is not { } entry)
        {
            TrashRequests.RefuseUnknownEntry(request, body);
            return;
        }

        var response = new ReadTrashEntryResponse();
        TrashRequests.Operation(request, response, data => AddRecords(request, response, data.Records))
            .Send(request.Node.Trash, new ServeTrash(request.SubRequestId(0), TrashNames.Read, entry, body.PartitionIndex, body.Offset));
    }

    private static void AddRecords(PendingRequest request, ReadTrashEntryResponse response, ReadOnlyMemory<byte>? records)
    {
        if (records is { } batches && !ForDelayed.IsSatisfied(request.Authentication.Permissions) && HasDelayedRecords(batches.Span))
        {
            RequestAccess.LogDenial(request, ForDelayed);
            response.Fail(ForDelayed.Error, ForDelayed.Refusal);
        }
        else
        {
            response.Records = records;
        }
    }

    private static bool HasDelayedRecords(ReadOnlySpan<byte> batches)
    {
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (CopiedBatches.IsDelayed(batch, out _)) return true;
        }

        return false;
    }
}
