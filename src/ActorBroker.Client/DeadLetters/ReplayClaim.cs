using System.Globalization;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Client.DeadLetters;

/// <summary>One replay's exclusive right to send dead letters (see <see cref="ReplayClaims"/>), and its writer of marks.</summary>
/// <remarks>Not thread-safe. Its writes cannot be cancelled, because the next replay depends on them.</remarks>
internal sealed class ReplayClaim(BrokerAdmin admin, TopicDescription letters, ProducerIdentity producer) : IAsyncDisposable
{
    private static readonly TimeSpan RenewalInterval = ReplayClaims.Lifetime / 6;

    private readonly string _owner = producer.Id.ToString(CultureInfo.InvariantCulture);
    private readonly byte[] _key = KeyOf(letters);
    private readonly RecordAppender _appender = new(admin, producer);
    private readonly ReplayClaims _claims = new();
    private readonly List<(DeadLetterId First, DeadLetterId Last)> _marked = [];
    private Offset _next = Offset.Zero;
    private long? _lastStepAtMs;

    /// <summary>Whether a write may have succeeded without an acknowledgement. The next replay is then warned.</summary>
    public bool IsInDoubt { get; set; }

    private long NowMs => admin.Options.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    public static byte[] KeyOf(TopicDescription letters) => Encoding.UTF8.GetBytes($"{letters.Id} claims");

    /// <param name="only">The one dead letter to claim; null for all.</param>
    /// <returns>The marks, to which no other replay can add while the claim is held.</returns>
    /// <exception cref="BrokerException">Another replay runs, or the last one was abandoned.</exception>
    public async Task<ReplayMarks> TakeAsync(DeadLetterId? only, CancellationToken ct)
    {
        var scope = only?.ToString() ?? ReplayClaims.All;
        await ReadAsync(ct).ConfigureAwait(false);
        if (!_claims.IsTaken(scope, NowMs)) await StepAsync($"{ReplayClaims.Begin} {_owner} {scope}").ConfigureAwait(false);
        return _claims.Of(_owner) switch
        {
            null => throw Refusal($"Another replay of {letters.Name} is running: wait until it has ended. "
                + "One that was killed stops counting after a minute."),
            { FollowsAbandoned: true } => throw Refusal($"The last replay of {letters.Name} was killed or lost its connection, so some "
                + "dead letters may have arrived without being marked as replayed. Repeat the replay to send them anyway."),
            _ => ReplayMarks.Merged(_marked),
        };
    }

    /// <summary>Call it before each write to a target: a process that was suspended may have lost its claim.</summary>
    public async Task KeepAsync()
    {
        if (NowMs - _lastStepAtMs < RenewalInterval.TotalMilliseconds) return;
        await StepAsync($"{ReplayClaims.Renew} {_owner}").ConfigureAwait(false);
        if (_claims.Of(_owner) is null)
        {
            throw Refusal($"This replay of {letters.Name} has stalled for more than a minute, and another one has taken over.");
        }
    }

    public Task MarkAsync(IEnumerable<(DeadLetterId First, DeadLetterId Last)> runs)
    {
        foreach (var (first, last) in runs) ReplayMarks.Write(_appender, letters, first, last, NowMs);
        return _appender.FlushAsync(CancellationToken.None);
    }

    /// <summary>Marks that could not be written go first, so the claim never ends without them.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_lastStepAtMs is null) return;
        try
        {
            await WriteAsync($"{(IsInDoubt ? ReplayClaims.Abandon : ReplayClaims.End)} {_owner}").ConfigureAwait(false);
        }
        catch (BrokerException)
        {
            // The claim expires by itself, and the caller is better served by the replay's own result.
        }
    }

    private static BrokerException Refusal(string message) => new(SessionError.InvalidRequest, message);

    private async Task StepAsync(string step)
    {
        await WriteAsync(step).ConfigureAwait(false);
        await ReadAsync(CancellationToken.None).ConfigureAwait(false);
    }

    private Task WriteAsync(string step)
    {
        _lastStepAtMs = NowMs;
        _appender.Add(ReplayMarks.PartitionFor(letters), _lastStepAtMs.Value, _key, Encoding.UTF8.GetBytes(step), []);
        return _appender.FlushAsync(CancellationToken.None);
    }

    private async Task ReadAsync(CancellationToken ct)
    {
        await foreach (var record in ReplayMarks.ReadRecordsAsync(admin, letters, _next, ct).ConfigureAwait(false))
        {
            _next = record.Offset + 1;
            if (record.Key.AsSpan().SequenceEqual(_key)) _claims.Apply(Encoding.UTF8.GetString(record.Value ?? []), record.TimestampMs);
            else if (ReplayMarks.RunOf(record, letters) is { } run) _marked.Add(run);
        }
    }
}
