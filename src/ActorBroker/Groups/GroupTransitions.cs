using ActorBroker.Coordination;
using ActorBroker.Groups.Consumers;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>Writes that replace a whole group: its deletion, or its conversion to the classic protocol.</summary>
/// <remarks>Memory changes only once such a write is stored. Until then, commands that could change the group's membership wait, because
/// their records would describe a group that the log no longer has.</remarks>
internal sealed class GroupTransitions(StateLog log, IActorRef coordinator)
{
    private const int WaitingMax = 1000;

    private readonly Dictionary<string, List<(IGroupCommand Command, IActorRef Client)>> _waiting = [];

    public bool Contains(string group) => _waiting.ContainsKey(group);

    /// <param name="then">Receives whether the records are stored.</param>
    public void Write(string group, IEnumerable<(byte[] Key, byte[]? Value)> records, Action<bool> then)
    {
        _waiting.Add(group, []);
        log.Write(records, isStored =>
        {
            _waiting.Remove(group, out var waiting);
            then(isStored);
            foreach (var (command, client) in waiting!)
            {
                if (isStored)
                {
                    coordinator.Tell(command, client);
                }
                else
                {
                    client.Tell(new GroupRefused(command.Id, GroupError.CoordinatorNotAvailable));
                }
            }
        });
    }

    /// <returns>False: the command can be served now.</returns>
    public bool TryHold(IGroupCommand command, IActorRef client)
    {
        if (command is not (JoinGroup or LeaveGroup or ConsumerHeartbeat or DeleteGroup)
            || !_waiting.TryGetValue(command.GroupId, out var waiting))
        {
            return false;
        }

        if (waiting.Count < WaitingMax)
        {
            waiting.Add((command, client));
        }
        else
        {
            client.Tell(new GroupRefused(command.Id, GroupError.CoordinatorLoading));
        }

        return true;
    }
}
