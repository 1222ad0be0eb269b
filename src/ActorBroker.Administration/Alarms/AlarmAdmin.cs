using ActorBroker.Client;

namespace ActorBroker.Administration.Alarms;

/// <summary>Ends alarms, for <see cref="BrokerAdmin"/>.</summary>
internal static class AlarmAdmin
{
    /// <summary>Ends an alarm on its nodes, and destroys nothing. Requires Alter on the cluster.</summary>
    /// <exception cref="AdministrationException">It is an alarm that only a purge ends.</exception>
    public static async Task AcceptAsync(this BrokerAdmin admin, Alarm alarm, ClusterSample sample, CancellationToken ct)
    {
        if (alarm.Kind == AlarmKinds.Rollback)
        {
            throw new AdministrationException(
                "a rollback cannot be accepted, because its end resumes deletions and gives up the object store's newer records. "
                + "Read `actorbroker doctor --explain rollback`, and then run `actorbroker trash purge --kind rollback`");
        }

        foreach (var entry in alarm.Entries)
        {
            // Whichever node leads the metadata reports unknown objects.
            foreach (var node in alarm.Kind == AlarmKinds.UnknownObjects ? sample.Metrics.Keys : [entry.Node])
            {
                await admin.AcceptAlarmEntryAsync(node, entry.Data, ct);
            }
        }
    }
}
