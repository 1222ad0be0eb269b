namespace ActorBroker.Cli.Bench;

/// <summary>The settings of the suite's topics. One for a single peer overrides one for all, so that two peers with the same address
/// compare two values of a setting.</summary>
internal sealed class SuiteTopicSettings
{
    private readonly ILookup<string?, KeyValuePair<string, string>> _byPeer;

    /// <param name="settings">Each key is <c>NAME</c> or <c>PEER:NAME</c>.</param>
    /// <exception cref="UsageException">A key names an unknown peer.</exception>
    public SuiteTopicSettings(Dictionary<string, string> settings, IReadOnlyList<SuitePeer> peers)
    {
        _byPeer = settings.ToLookup(each => PeerOf(each.Key), each => KeyValuePair.Create(NameOf(each.Key), each.Value));
        string[] names = [.. peers.Select(peer => peer.Name)];
        if (settings.Keys.FirstOrDefault(key => PeerOf(key) is { } peer && !names.Contains(peer)) is { } wrong)
        {
            throw new UsageException($"--config {wrong}: '{PeerOf(wrong)}' is not one of the peers: {string.Join(", ", names)}");
        }
    }

    public Dictionary<string, string> Of(SuitePeer peer) => _byPeer[peer.Name].UnionBy(_byPeer[null], each => each.Key).ToDictionary();

    // A peer's name may have colons, and a setting's has none.
    private static string? PeerOf(string key) => key.LastIndexOf(':') is >= 0 and var colon ? key[..colon] : null;

    private static string NameOf(string key) => key[(key.LastIndexOf(':') + 1)..];
}
