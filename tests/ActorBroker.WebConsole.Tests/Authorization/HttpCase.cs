using System.Net;

namespace ActorBroker.WebConsole.Tests.Authorization;

/// <param name="Route">The method, or <c>*</c> for all, and the route's template.</param>
internal sealed record HttpCase(string Route, string Path, string? Body, Access Access) : AccessCase(Access)
{
    public HttpStatusCode Refusal { get; init; } = HttpStatusCode.Forbidden;

    /// <summary>A health check treats wrong credentials like none, so that they cannot fail a probe.</summary>
    public bool IsProbe { get; init; }

    /// <summary>Shows that a response comes from the route's handler, whatever its status.</summary>
    public string? HandlerText { get; init; }

    public override IEnumerable<string> Covers() => [Route];

    public override async Task<(Verdict Verdict, string Response)> SendAsync(TestCluster cluster, string? token)
    {
        using var client = new ConsoleClient(cluster.Address);
        client.Http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        var (status, text) = await client.TryAsync(Route[0] == '*' ? "GET" : Route.Split(' ')[0], Path, Body);
        Assert.True(status is not (HttpStatusCode.InternalServerError or HttpStatusCode.TooManyRequests), $"{Route}: {status} {text}");
        var verdict = HandlerText is not null && text.Contains(HandlerText, StringComparison.Ordinal) ? Verdict.Served
            : status == HttpStatusCode.Unauthorized ? Verdict.Unauthenticated
            : status == Refusal || status == HttpStatusCode.Forbidden ? Verdict.Forbidden
            : Verdict.Served;
        return (verdict, $"{(int)status} {text}");
    }
}
