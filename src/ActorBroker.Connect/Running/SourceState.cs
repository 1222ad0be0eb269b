namespace ActorBroker.Connect.Running;

/// <summary>The state of a source's run, and the batch that will store its changes.</summary>
internal class SourceState(StateView stored) : StateEditor(stored.Texts.ToDictionary())
{
    /// <summary>Has an entry for each table that a database source has captured.</summary>
    public static readonly StateFamily<string?> Snapshots = new("snapshot ", StateFormat.Text);

    public SourceBatch Batch { get; private set; } = new();

    public virtual SourceBatch TakeBatch()
    {
        (var batch, Batch) = (Batch, new());

        // A batch ends with a whole event, so the next one may be a little larger.
        Batch.Reserve(batch.Records.Count + (batch.Records.Count / 16));
        return batch;
    }

    internal override void Write(string name, string? text)
    {
        if (Texts.GetValueOrDefault(name) != text) Batch.Positions[name] = text;
        base.Write(name, text);
    }
}
