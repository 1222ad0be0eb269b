using System.Collections.Immutable;

namespace ActorBroker.Connect.Running;

/// <summary>Finds the entries of <c>mask</c> that no record has matched, for a connector that knows no columns.</summary>
/// <remarks>The matches are stored, so that a rare field raises no alarm after each restart. They are not among the offsets, because a
/// source may take every offset for its own.</remarks>
internal sealed class MaskWatch(SourceResources resources)
{
    private ImmutableHashSet<string> _stored = [];
    private volatile FieldRules? _rules;

    /// <param name="rules">Those that a new run applies.</param>
    public void Follow(FieldRules rules) => _rules = rules;

    public async Task<string?> AlarmAsync(CancellationToken ct)
    {
        if (_rules is not { HasSeenRow: true } rules || rules.Masked.All(IsStored)) return null;

        // Another task or an earlier run may have matched the rest.
        _stored = [.. resources.LastingIn(await resources.ReadAllAsync(ct)).KeysOf(MaskUsage.Matches)];
        var matched = rules.Masked.Where(entry => rules.HasMatched(entry) && !IsStored(entry)).ToList();
        StateChanges changes = [];
        foreach (var entry in matched) changes[MaskUsage.Matches[entry]] = MaskMatch.Found;
        await resources.CopyLastingAsync(changes, ct);
        _stored = _stored.Union(matched);
        return MaskUsage.AlarmOf([.. rules.Masked.Where(entry => !IsStored(entry))], "no record has had as a field");
    }

    private bool IsStored(string entry) => _stored.Contains(entry);
}
