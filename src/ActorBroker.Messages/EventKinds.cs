namespace ActorBroker.Messages;

/// <summary>What <see cref="CausalEvent.Kind"/> can be. The texts are stored and stay as they are; later versions may have more.</summary>
public static class EventKinds
{
    /// <summary>A member has come to a group.</summary>
    public const string MemberJoined = "member-joined";

    /// <summary>A member is no longer in its group, by its own will or not. The partitions are those that it had.</summary>
    public const string MemberLeft = "member-left";

    /// <summary>A group shares its partitions out anew.</summary>
    public const string Rebalance = "rebalance";

    /// <summary>A member has got partitions.</summary>
    public const string PartitionsAssigned = "partitions-assigned";

    /// <summary>A member that stays in its group has to do without partitions.</summary>
    public const string PartitionsRevoked = "partitions-revoked";

    /// <summary>A node has begun to coordinate a group that has members.</summary>
    public const string Coordinator = "coordinator";

    /// <summary>Partitions have another leader, or none.</summary>
    public const string Election = "election";

    /// <summary>A replica has fallen behind its leader, or has caught up.</summary>
    public const string InSync = "in-sync";

    /// <summary>A move of replicas has begun, is done, or is cancelled.</summary>
    public const string Move = "move";

    /// <summary>People have given up replicas, and with them perhaps records.</summary>
    public const string Loss = "loss";

    /// <summary>Somebody is shut out: a producer or a static member by its successor, a partition after a storage error.</summary>
    public const string Fence = "fence";

    /// <summary>A coordinator has aborted a transaction.</summary>
    public const string TransactionAborted = "transaction-aborted";

    /// <summary>A node has closed a client's connection.</summary>
    public const string Disconnect = "disconnect";

    /// <summary>A node has refused a client's request for good.</summary>
    public const string Refusal = "refusal";

    /// <summary>A quota has a client wait.</summary>
    public const string Throttle = "throttle";

    /// <summary>A node has gone or come back, is drained, or is short of disk.</summary>
    public const string Node = "node";

    /// <summary>A node has left events out, as there were too many.</summary>
    public const string Gap = "gap";

    /// <summary>All of the above.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        MemberJoined, MemberLeft, Rebalance, PartitionsAssigned, PartitionsRevoked, Coordinator, Election, InSync, Move, Loss, Fence, TransactionAborted,
        Disconnect, Refusal, Throttle, Node, Gap,
    ];
}
