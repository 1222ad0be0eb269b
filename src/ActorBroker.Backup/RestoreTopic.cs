using ActorBroker.Client;

namespace ActorBroker.Backup;

/// <summary>A topic that a <see cref="RestoreRun"/> is restoring.</summary>
/// <param name="Existing">The topic as an earlier run created it, or null if it must be created.</param>
/// <param name="Replicas">The replication factor: the original one, limited to the number of nodes.</param>
internal sealed record RestoreTopic(
    BackedUpTopic Entry, RestoredTopic State, TopicDescription? Existing, RestoredSettings Settings, int Replicas)
{
    /// <summary>Indexed by partition; set once the topic exists.</summary>
    public IReadOnlyList<PartitionRestore> Parts { get; set; } = [];

    /// <summary>See <see cref="RestoreRoom.LeavesDisk"/>.</summary>
    public bool LeavesDisk { get; set; }

    /// <summary>The settings with which the topic is created.</summary>
    public Dictionary<string, string> FirstSettings => State switch
    {
        { KeepsOffsets: true } =>
            new(Settings.DuringRestore) { [LinkNames.Source] = SameOffsetsRestore.Token, [RestoredRetention.Policy] = "delete" },
        { DeclinesIndex: true } => new(Settings.DuringRestore) { [KeyNames.Index] = "false" },
        _ => Settings.DuringRestore,
    };

    /// <summary>Opens the topic to producers by removing its link setting, which made it a read-only copy. Retention stays off until
    /// <c>FinishAsync</c>.</summary>
    public Task OpenAsync(BrokerAdmin admin, CancellationToken ct) => admin.AlterConfigsAsync(
        State.Name, State.Added.Where(setting => setting.Key == LinkNames.Promotion).ToDictionary(), [LinkNames.Source], ct: ct);

    /// <summary>Gives the topic its final settings.</summary>
    public Task FinishAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var final = State.Added.UnionBy(Settings.Final, setting => setting.Key).ToDictionary();
        return admin.AlterConfigsAsync(State.Name, final, [.. Settings.Reset.Union(FirstSettings.Keys).Except(final.Keys)], ct: ct);
    }
}
