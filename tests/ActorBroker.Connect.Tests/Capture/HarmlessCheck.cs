using System.Text.Json.Nodes;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Capture;
using ActorBroker.Connect.Running;

namespace ActorBroker.Connect.Tests.Capture;

/// <summary>What must hold in a model run that has only harmless events.</summary>
/// <param name="firstRows">The rows of the first snapshot.</param>
internal sealed class HarmlessCheck(ConnectHarness harness, ConnectorDescription[] connectors, int firstRows)
{
    /// <summary>Reads the offsets too, because a status shows their alarms only after the next measurement.</summary>
    public async Task ExpectNoAlarmAsync()
    {
        var statuses = await harness.Catalog.ReadStatusesAsync();
        foreach (var connector in connectors)
        {
            var offsets = await harness.Catalog.ReadPositionsAsync(connector);
            var alarm = SourceAlarms.Read(new(offsets)) ?? KnownLosses.AlarmOf(connector.Name, new(offsets))
                ?? offsets.GetValueOrDefault(TableWriterState.Alarm.Name) ?? statuses.GetValueOrDefault(connector.Name)?.Lag?.Alarm;
            Assert.True(alarm is null, $"a needless alarm of {connector.Name}: {alarm}");
        }
    }

    public async Task ExpectNoSnapshotAsync(string topic, int partitions)
    {
        List<string?> operations = [];
        for (var partition = 0; partition < partitions; partition++)
        {
            var values = await DecodedTopic.ReadAsync(harness.Client, topic, partition);
            operations.AddRange(values.Select(value => (string?)JsonNode.Parse(value.Json)?["op"]));
        }

        var (rows, truncates) = (operations.Count(each => each == "r"), operations.Count(each => each == "t"));
        Assert.True(rows == firstRows && truncates == 0, $"{rows} snapshot rows instead of {firstRows}, and {truncates} truncate events");
    }
}
