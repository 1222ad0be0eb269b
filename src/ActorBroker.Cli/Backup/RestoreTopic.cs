using ActorBroker.Client;

namespace ActorBroker.Cli.Backup;

/// <summary>A topic in the hands of a <see cref="RestoreRun"/>.</summary>
/// <param name="Existing">As the cluster has it from an earlier run; null: it is to be made.</param>
/// <param name="Replicas">Of each partition: as before, or as many as there are nodes.</param>
internal sealed record RestoreTopic(BackedUpTopic Entry, RestoredTopic State, TopicDescription? Existing, RestoredSettings Settings, int Replicas)
{
    /// <summary>By partition; set when the topic is there.</summary>
    public IReadOnlyList<RestorePart> Parts { get; set; } = [];

    /// <summary>What the topic is created with.</summary>
    public Dictionary<string, string> FirstSettings => !State.KeepsOffsets ? Settings.WhileWritten
        : new(Settings.WhileWritten) { [LinkNames.Source] = SameOffsetsRestore.Token, [RestoredRetention.Policy] = "delete" };

    /// <summary>Makes the topic writable, without its retention.</summary>
    public Task OpenAsync(BrokerAdmin admin, CancellationToken ct) => admin.AlterConfigsAsync(
        State.Name, State.Added.Where(setting => setting.Key == LinkNames.Promotion).ToDictionary(), [LinkNames.Source], ct: ct);

    /// <summary>Gives the topic its final settings.</summary>
    public Task FinishAsync(BrokerAdmin admin, CancellationToken ct)
    {
        var final = Settings.Own.UnionBy(State.Added, setting => setting.Key).ToDictionary();
        return admin.AlterConfigsAsync(State.Name, final, [.. Settings.Reset.Union(FirstSettings.Keys).Except(final.Keys)], ct: ct);
    }
}
