namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>A message in one line, for traces.</summary>
internal static class MessageText
{
    public static string Of(RaftMessage message) => $"{message.From}>{message.To} " + message switch
    {
        VoteRequest ask =>
            $"{(ask.IsPreVote ? "pre-vote" : ask.IsTransfer ? "vote by transfer" : "vote")} for epoch {ask.ForEpoch}, log of epoch "
                + $"{ask.LastEpoch} to {ask.EndOffset}",
        VoteResponse response =>
            $"{(response.IsGranted ? "yes" : "no")} to {(response.IsPreVote ? "pre-vote" : "vote")} for epoch {response.ForEpoch}, from "
                + $"epoch {response.Epoch}{(response.MayLackTail ? ", may lack records" : "")}",
        AppendRequest { HasEntries: false } probe =>
            $"epoch {probe.Epoch}: nothing at {probe.FromOffset} after epoch {probe.PrevEpoch}, commit "
                + $"{probe.Commit}{(probe.IsLast ? ", perhaps the last" : "")}",
        AppendRequest append =>
            $"epoch {append.Epoch}: {append.FromOffset}..{append.EndOffset} of epoch {append.EntriesEpoch} after epoch {append.PrevEpoch}, "
                + $"commit {append.Commit}",
        InstallRequest install => $"epoch {install.Epoch}: start over at {install.StartOffset}",
        AppendResponse { Outcome: AppendOutcome.Diverged } response =>
            $"epoch {response.Epoch}: diverged before {response.RequestOffset}, perhaps agreed to {response.EndOffset} of epoch "
                + $"{response.HintEpoch}",
        AppendResponse response =>
            $"epoch {response.Epoch}: {response.Outcome} at {response.RequestOffset}, durable to "
                + $"{response.EndOffset}{(response.IsQuiesced ? ", quiet" : "")}",
        TimeoutNow now => $"epoch {now.Epoch}: stand now, all is committed to {now.Commit}",
    };
}
