using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Scrubbing;

/// <summary>A node's scrub passes: which one runs, and when the next background pass is due. It is the content of
/// <see cref="FileName"/>.</summary>
/// <remarks>Requested passes run in their order, before the background pass. Owner: <see cref="ScrubberActor"/>.</remarks>
internal sealed class ScrubSchedule
{
    public const string FileName = "scrub.checkpoint";

    /// <summary>The limit on requested passes that wait, and also on the results that are kept for clients that poll.</summary>
    public const int PassesMax = 16;

    private readonly List<ScrubPass> _passes = [];

    /// <summary>When the last pass over all replicas began; 0 if none has ended.</summary>
    public long LastStartedMs { get; private set; }

    public long LastEndedMs { get; private set; }

    public IEnumerable<ScrubPass> Requested => _passes.Where(pass => pass is { State: ScrubState.Running, IsBackground: false });

    public ScrubPass? Current => Requested.FirstOrDefault() ?? Find(Guid.Empty);

    /// <summary>A missing or damaged file only makes the node scrub sooner.</summary>
    public static ScrubSchedule Decode(byte[]? bytes) => RemoteCoding.Decode(bytes ?? [], reader =>
    {
        var schedule = new ScrubSchedule { LastStartedMs = reader.Long(), LastEndedMs = reader.Long() };
        schedule._passes.AddRange(reader.Items(ScrubPass.Read));
        return schedule;
    }) ?? new ScrubSchedule();

    public byte[] Encode() => RemoteCoding.Encode(writer =>
    {
        writer.Numbers(LastStartedMs, LastEndedMs);

        // The file has no field for decoding. Such a pass must not resume as a plain one, so its client starts it again.
        writer.Items(_passes.FindAll(pass => !pass.DecodesRecords), pass => pass.Write(writer));
    });

    public ScrubPass? Find(Guid id) => _passes.Find(pass => pass.Id == id);

    /// <summary>Adds a pass, or replaces the one with its ID.</summary>
    public void Put(ScrubPass pass)
    {
        if (_passes.FindIndex(each => each.Id == pass.Id) is >= 0 and var index)
        {
            _passes[index] = pass;
        }
        else
        {
            _passes.Add(pass);
        }
    }

    /// <summary>A requested pass over all replicas counts as a background pass, and ends the one that it has interrupted.</summary>
    public void End(ScrubPass pass, ScrubState state, long nowMs)
    {
        Put(pass with { State = state });
        var isComplete = pass.Topic is null && state == ScrubState.Done;
        (LastStartedMs, LastEndedMs) = isComplete ? (pass.StartedMs, nowMs) : (LastStartedMs, LastEndedMs);
        _passes.RemoveAll(each => each.IsBackground && (isComplete || pass.IsBackground));
        while (_passes.Count(each => each.State != ScrubState.Running) > PassesMax)
        {
            _passes.RemoveAt(_passes.FindIndex(each => each.State != ScrubState.Running));
        }
    }

    /// <param name="firstMs">The due time for a node that was never scrubbed, or whose last pass was timed by a clock that was far
    /// ahead.</param>
    public long DueMs(TimeSpan interval, long firstMs, long nowMs) =>
        LastStartedMs == 0 || LastStartedMs > nowMs + interval.TotalMilliseconds
            ? firstMs
            : LastStartedMs + (long)interval.TotalMilliseconds;
}
