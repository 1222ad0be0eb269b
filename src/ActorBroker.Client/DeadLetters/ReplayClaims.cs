namespace ActorBroker.Client.DeadLetters;

/// <summary>
/// Which replays may send the dead letters of a topic. Each replay appends its steps to the one partition of <see cref="ReplayMarks"/>, and
/// applies all steps in the order of that log, so all replays agree, whichever process runs them:
/// <code>
/// begin OWNER all     claims the topic, unless a running replay has claimed any of it
/// begin OWNER 0@17    claims one dead letter, unless a running replay has claimed it
/// renew OWNER         it is still running
/// end OWNER           all that it has sent is marked
/// abandon OWNER       it may have sent more than it has marked
/// </code>
/// A claim without a step for <see cref="Lifetime"/> counts as abandoned. Only the timestamps of the steps decide that.
/// </summary>
internal sealed class ReplayClaims
{
    public const string Begin = "begin", Renew = "renew", End = "end", Abandon = "abandon", All = "all";

    /// <summary>Twice the default time limit of a request, so that a slow write does not outlive its claim.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Claim> _claims = [];

    /// <returns>Null if the owner holds no claim.</returns>
    public Claim? Of(string owner) => _claims.GetValueOrDefault(owner);

    /// <summary>Whether a running replay has claimed any of these dead letters.</summary>
    public bool IsTaken(string scope, long nowMs) => _claims.Values.Any(claim => claim.Overlaps(scope) && nowMs < claim.ExpiresAtMs);

    public void Apply(string step, long atMs)
    {
        var expiresAtMs = atMs + (long)Lifetime.TotalMilliseconds;
        switch (step.Split(' '))
        {
            case [Begin, var owner, var scope] when !IsTaken(scope, atMs):
                string[] abandoned = [.. _claims.Where(each => each.Value.Overlaps(scope)).Select(each => each.Key)];
                foreach (var each in abandoned) _claims.Remove(each);
                _claims[owner] = new Claim(scope, expiresAtMs, FollowsAbandoned: abandoned.Length > 0);
                break;
            case [var verb and (Renew or Abandon), var owner] when Of(owner) is { } claim:
                _claims[owner] = claim with { ExpiresAtMs = verb == Renew ? expiresAtMs : long.MinValue };
                break;
            case [End, var owner]:
                _claims.Remove(owner);
                break;
        }
    }

    /// <param name="Scope"><see cref="All"/>, or the ID of a dead letter.</param>
    /// <param name="FollowsAbandoned">The replay before it may have sent dead letters that have no mark.</param>
    internal sealed record Claim(string Scope, long ExpiresAtMs, bool FollowsAbandoned)
    {
        public bool Overlaps(string scope) => scope == Scope || scope == All || Scope == All;
    }
}
