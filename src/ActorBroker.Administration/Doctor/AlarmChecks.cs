using ActorBroker.Administration.Alarms;

namespace ActorBroker.Administration.Doctor;

/// <summary>Reports each lasting alarm as one finding. Pure.</summary>
internal static class AlarmChecks
{
    public static IEnumerable<Finding> Of(ClusterSample sample) => Alarm.AllOf(sample.Metrics).Select(Of);

    public static Finding Of(Alarm alarm)
    {
        var (remedy, command) = RemedyOf(alarm);
        return new(CheckCatalog.Reported(alarm.Kind), alarm.Topics is [var only] ? only : "", alarm.Text, remedy, command)
        {
            Ranges = alarm.Ranges,
        };
    }

    private static (string Remedy, string[] Command) RemedyOf(Alarm alarm)
    {
        if (alarm.Kind == TrashNames.Rollback)
        {
            return (
                "retention, compaction and uploads are suspended. To get the newer state, start the nodes on their newer volumes, or "
                    + "restore from the object store. Otherwise continue from this state, which gives up the store's newer records",
                ["trash", "purge", "--kind", alarm.Kind]);
        }

        var rewind = $"rewind the groups that had read past the offsets that `alarms list {alarm.Id}` shows";
        var first = alarm.Kind switch
        {
            TrashNames.PossibleLoss =>
                $"if `trash list` has a tail entry with these records, restore it before it expires; otherwise produce them again. "
                + $"Also {rewind}",
            TrashNames.LostTail => $"produce the records again, and {rewind}",
            TrashNames.SetAside => "`trash list` has the data, which `trash restore ID --as NEW` reads and only `trash purge` destroys",
            TrashNames.UnknownObjects => "the objects stay in the store until `trash purge` destroys them",
            _ => "do that",
        };
        return alarm.IsOfEarlierRelease
            ? ($"{first}. On release 1.4.0, `trash purge ID` ends the alarm; the IDs are shown by", ["trash", "list"])
            : ($"{first}. Then end the alarm, which destroys nothing", ["alarms", "accept", alarm.Id]);
    }
}
