namespace ActorBroker.Connect.Tests.Support;

/// <summary>A server whose state is in one folder, which can be copied while it is down.</summary>
internal interface IDatabaseServer
{
    string DataFolder { get; }

    Task StartAsync();

    Task ShutDownAsync();

    Task KillAsync();
}
