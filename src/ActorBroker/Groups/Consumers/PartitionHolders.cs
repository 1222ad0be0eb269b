namespace ActorBroker.Groups.Consumers;

/// <summary>The owner of each partition in a <see cref="ConsumerGroup"/>. A member remains the owner until it acknowledges the
/// revocation.</summary>
/// <remarks>Owner: the group.</remarks>
internal sealed class PartitionHolders
{
    private readonly Dictionary<GroupPartition, string> _holders = [];

    public bool IsFree(GroupPartition partition, string memberId) => !_holders.TryGetValue(partition, out var holder) || holder == memberId;

    public void Change(string memberId, PartitionSet before, PartitionSet after)
    {
        foreach (var partition in before)
        {
            if (!after.Contains(partition) && _holders.GetValueOrDefault(partition) == memberId)
            {
                _holders.Remove(partition);
            }
        }

        foreach (var partition in after)
        {
            _holders[partition] = memberId;
        }
    }
}
