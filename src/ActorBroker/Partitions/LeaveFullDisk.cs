namespace ActorBroker.Partitions;

/// <summary>Command: transfer the leadership, but only to a node that is not short of disk space too. Not answered.</summary>
internal sealed record LeaveFullDisk
{
    public static readonly LeaveFullDisk Instance = new();
}
