namespace ActorBroker.WebConsole.Tests.Authorization;

/// <summary>Who may send a request.</summary>
internal abstract record Access;

/// <summary>The request is served with these permissions, and refused without any one of them.</summary>
/// <param name="Permissions">Such as <c>Read Topic t, Describe Cluster</c>.</param>
internal sealed record Needs(string Permissions, bool AnyTopicSuffices = false) : Access;

/// <summary>The response has <paramref name="Secret"/> for a super user, but not for one with only these permissions.</summary>
internal sealed record Filtered(string Permissions = "", string Secret = "hidden") : Access;

/// <summary>The request needs authentication, but no permission.</summary>
internal sealed record AnyUser(string Reason) : Access;

/// <summary>The request needs no authentication.</summary>
internal sealed record Public(string Reason) : Access;

/// <summary>The request is refused even for a super user.</summary>
internal sealed record NodesOnly : Access;

internal enum Verdict
{
    Served,
    Unauthenticated,
    Forbidden,
}

/// <summary>A request, and who may send it.</summary>
internal abstract record AccessCase(Access Access)
{
    /// <summary>The names in <see cref="Surface"/> that the request exercises.</summary>
    public abstract IEnumerable<string> Covers();

    /// <param name="token">Null to send no credentials.</param>
    public abstract Task<(Verdict Verdict, string Response)> SendAsync(TestCluster cluster, string? token);
}
