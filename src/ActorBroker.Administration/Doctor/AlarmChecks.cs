using ActorBroker.Administration.Alarms;
using ActorBroker.Client;

namespace ActorBroker.Administration.Doctor;

/// <summary>Reports each lasting alarm as one finding. Pure.</summary>
internal static class AlarmChecks
{
    private const int GroupsNamedMax = 5;

    public static IEnumerable<Finding> Of(ClusterSample sample) =>
        Alarm.AllOf(sample.Metrics).Select(alarm => Of(alarm, sample.CommittedOffsets));

    public static Finding Of(Alarm alarm, IReadOnlyList<CommittedOffsetMetrics> committed)
    {
        var (remedy, command) = RemedyOf(alarm, RewindAdvice(alarm, committed));
        return new(CheckCatalog.Reported(alarm.Kind), alarm.Topics is [var only] ? only : "", alarm.Text, remedy, command)
        {
            Ranges = alarm.Ranges,
        };
    }

    /// <summary>Whether a group has read the lost records or their successors is unknown. Reading records twice is the lesser harm.
    /// </summary>
    private static string RewindAdvice(Alarm alarm, IReadOnlyList<CommittedOffsetMetrics> committed)
    {
        var lostFrom = Alarm.ReusedOffsetsOf([alarm]);
        var groups = committed.Where(each => each.Offset > lostFrom.GetValueOrDefault(each.Partition, long.MaxValue))
            .Select(each => each.GroupId).Distinct().Order(StringComparer.Ordinal).ToArray();
        if (groups.Length == 0) return "";

        var more = groups.Length > GroupsNamedMax ? $" and {groups.Length - GroupsNamedMax} more" : "";
        return $"these groups have committed past the loss, and may skip new records: {string.Join(", ", groups.Take(GroupsNamedMax))}"
            + $"{more}. Stop each that you have not rewound, and run "
            + "`actorbroker groups reset-offsets GROUP --before-loss --execute`. Also, ";
    }

    private static (string Remedy, string[] Command) RemedyOf(Alarm alarm, string rewind)
    {
        if (alarm.Kind == AlarmKinds.Rollback)
        {
            return (
                "retention, compaction and uploads are suspended. To get the newer state, start the nodes on their newer volumes, or "
                    + "restore from the object store. Otherwise continue from this state, which gives up the store's newer records",
                ["trash", "purge", "--kind", alarm.Kind]);
        }

        var again = $"produce the records again, from the offsets that `actorbroker alarms list {alarm.Id}` shows";
        var first = alarm.Kind switch
        {
            AlarmKinds.PossibleLoss =>
                $"{rewind}if `actorbroker trash list` has a tail entry of the partition, restore it before it expires; otherwise {again}",
            AlarmKinds.LostTail => rewind + again,
            AlarmKinds.SetAside => "`actorbroker trash list` has the data, which stays until you purge it. To read it, run "
                + "`actorbroker trash restore ID --as NEW`",
            AlarmKinds.UnknownObjects => "the objects stay in the store until you purge their entry from the trash",
            _ => "do that",
        };
        return ($"{first}. Then end the alarm, which destroys nothing", ["alarms", "accept", alarm.Id]);
    }
}
