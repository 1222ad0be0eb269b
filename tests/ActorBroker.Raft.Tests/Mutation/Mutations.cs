namespace ActorBroker.Raft.Tests.Mutation;

/// <summary>Source edits that each remove one rule from the core.</summary>
internal static class Mutations
{
    /// <summary>Part of every mutant, so that the simulation's checker reports the violation before the core's own check does.</summary>
    private static readonly (string, string) Unchecked = ("Check.That(Matched <= end);", "");

    private static readonly Dictionary<string, (string Old, string New)[]> Edits = new()
    {
        ["Nothing"] = [],
        ["CommitsOldEpochs"] = [(" && isCurrentEpoch", "")],
        ["VotesTwice"] = [("_state.Vote == request.From", "true"), ("Vote == candidate", "true")],
        ["VotesForShorterLogs"] = [("request.LastEpoch > _state.Log.LastEpoch", "true")],
        ["CountsUndurable"] = [("follower.MatchEnd, _state.Log.Durable", "follower.MatchEnd, _state.Log.End")],
        ["SkipsLogMatching"] = [("state.Log.Epochs.EpochBefore(offset) == epoch", "true")],
        ["AcknowledgesUndurable"] =
            [("state.Log.Durable >= state.Matched", "true"), ("state.Matched, state.Log.Durable", "state.Matched, state.Log.End")],
        ["ChangesTogether"] = [("_state.Memberships.InForce.Offset >= _state.Log.Commit", "false")],
        ["ChangesTooEarly"] = [("_state.Log.Commit <= _epochStart", "false")],
        ["ForgetsLeader"] = [("_ticksSinceLeaderContact < _state.Options.ElectionTicksMin", "false")],
        ["TransfersEarly"] =
        [
            ("follower.MatchEnd == state.Log.End && state.Log.Commit == state.Log.End", "true"),
            ("Send(target, state.Log.Commit)", "Send(target, state.Log.End)"),
        ],
        ["VotesAfterPowerCut"] = [("if (!mayLackTail)", "if (true)")],
        ["ForgetsPowerCuts"] = [("!follower.ObservePowerCuts(response.PowerCuts, state.Log.End, state.Now)", "false")],
        ["IgnoresLostNodes"] = [("_state.SetLost(node, isLost)", "false")],
        ["KeepsTruncatedControls"] = [("_mustPersist |= Log.Controls != controls;", "")],
        ["CountsControlsBeforeRecords"] = [("if (Durable == index)", "Durable = index;")],
    };

    private static readonly Dictionary<string, Mutant> Compiled = [];

    /// <remarks>Not thread-safe: only one test class uses it.</remarks>
    public static Mutant Of(string name) =>
        Compiled.TryGetValue(name, out var mutant) ? mutant : Compiled[name] = new Mutant([Unchecked, .. Edits[name]]);
}
