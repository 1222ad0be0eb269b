using ActorBroker.Client;
using ActorBroker.Client.Wire;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;

namespace ActorBroker.Cli.Administration;

/// <summary>The actor system of <see cref="BrokerClient"/>, for the commands that produce or consume records.</summary>
internal static class ClientSystem
{
    /// <summary>Starts the system in the background, with logging off.</summary>
    public static async Task<BrokerClient> StartAsync(AdminOptions options)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var config = ConfigurationFactory.ParseString($$"""
            {{AuxiliarySystem.Settings}}
            akka { loglevel = OFF, stdout-loglevel = OFF }
            {{ClientSettings.Path}} {
              contact-points = [{{string.Join(", ", options.ContactPoints.Select(address => $"\"{address}\""))}}]
              request-timeout = {{options.RequestTimeout.TotalSeconds}}s
              first-contact-timeout = {{options.ConnectTimeout.TotalSeconds}}s
              connect-timeout = {{options.ConnectTimeout.TotalSeconds}}s
            }
            """);
        var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), new ClientSetup { Security = options.Security });
        return BrokerClient.Get(ActorSystem.Create(options.ClientId, setup));
    }
}
