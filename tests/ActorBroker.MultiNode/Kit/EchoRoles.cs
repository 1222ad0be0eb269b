using System.Text.Json;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Links;
using ActorBroker.MultiNode.Roles;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.MultiNode.Kit;

/// <summary>Bare actor systems in processes of their own.</summary>
internal sealed class EchoRoles : IAsyncDisposable
{
    private readonly GuardedFolder _folder = new();

    private EchoRoles(string[] names) => Processes = names.ToDictionary(name => name, Create);

    public Conductor Conductor { get; } = Conductor.Start();

    public LinkProxy Links { get; } = new();

    public IReadOnlyDictionary<string, MultiNodeProcess> Processes { get; }

    public static async Task<EchoRoles> StartAsync(params string[] names)
    {
        var roles = new EchoRoles(names);
        foreach (var process in roles.Processes.Values)
        {
            process.Start();
        }

        foreach (var name in names)
        {
            await roles.Conductor.ConnectedAsync(name, Cluster.TimeLimit);
            await roles.AddressAsync(name);
        }

        return roles;
    }

    public async Task<EchoResponse> AskAsync(string from, string to, string text, TimeSpan timeout)
    {
        var request = new EchoRequest(await AddressAsync(to), text, (int)timeout.TotalMilliseconds);
        return (await Conductor.RunOnAsync(from, EchoRole.Ask, request, timeout + Cluster.TimeLimit)).Deserialize<EchoResponse>()!;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in Processes.Values)
        {
            await process.DisposeAsync();
        }

        Conductor.Dispose();
        Links.Dispose();
        _folder.Dispose();
    }

    private MultiNodeProcess Create(string name)
    {
        var port = FreePorts.Take();
        var config = Path.Combine(_folder.Path, $"{name}.hocon");
        File.WriteAllText(config, $$"""
            akka {
              actor.provider = remote
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              remote {
                retry-gate-closed-for = 200ms
                dot-netty.tcp {
                  hostname = "127.0.0.1"
                  port = {{port}}
                  public-hostname = "127.0.0.1"
                  public-port = {{Links.Open(name, port, AkkaOrigin.Reader(Links.NodeAt))}}
                }
              }
            }
            """);
        return RoleProcess.Create(name, "echo", Conductor, _folder.Path, "--config", config);
    }

    private async Task<string> AddressAsync(string role) => (await Conductor.RunOnAsync(role, EchoRole.Address)).GetString()!;
}
