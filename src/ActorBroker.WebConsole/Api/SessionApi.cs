using System.ComponentModel;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

[SchemaName("Login")]
internal sealed record Credentials(string User, string Password)
{
    /// <summary>Without the password.</summary>
    public override string ToString() => User;
}

internal sealed record SessionView(
    [property: Description("Absent if the caller is not authenticated.")] string? User,
    int Node,
    string Version,
    [property: Description("The caller's permissions on the cluster.")] AccessOperation[] May,
    bool MayCreateTopics);

internal sealed record SignOnView(
    [property: Description("Where a browser begins a single sign-on. Absent if there is none.")] string? SingleSignOnUrl);

/// <summary>Starts and ends console sessions.</summary>
internal static class SessionApi
{
    public static Task<SessionView> DescribeAsync(ApiCall call) => Task.FromResult(ViewOf(call, call.Caller));

    public static Task<SignOnView> DescribeSignOnAsync(ApiCall call) => Task.FromResult(new SignOnView(
        call.Services.Host.Node.Settings.Security.SingleSignOn is { } settings ? settings.Origin + SingleSignOnSettings.StartPath : null));

    public static Task<SessionView> LogInAsync(ApiCall call, Credentials credentials) =>
        Task.FromResult(
            ViewOf(call, call.Services.Sessions.LogIn(call.Context, call.Caller.Address, credentials.User, credentials.Password)));

    public static Task LogOutAsync(ApiCall call) => call.Services.Sessions.LogOutAsync(call.Context);

    private static SessionView ViewOf(ApiCall call, HttpCaller caller) => new(
        caller.User == ClientPermissions.Anonymous ? null : caller.User,
        call.Services.Host.Node.NodeId,
        OpenApi.Version,
        caller.OperationsOn(ResourceKind.Cluster, AccessRule.ClusterName),
        caller.MayCreateTopics);
}
