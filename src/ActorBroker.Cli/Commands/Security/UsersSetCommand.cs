using System.CommandLine;
using ActorBroker.Cli.Input;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Commands.Security;

/// <summary><c>users set USER</c></summary>
internal static class UsersSetCommand
{
    public static Argument<string> User() => new("USER")
    {
        Description = "NAME or User:NAME.",
        CustomParser = parsed => Principals.UserOf(parsed.Tokens[0].Value),
    };

    public static Command Create(CliIo io)
    {
        var user = User();
        const string Help = "Create a user or change its password, typed or from standard input. A change closes its connections.";
        return new Command("set", Help) { user }.WithAction(io, async context =>
        {
            var name = context.Get(user);
            await context.Admin.SetPasswordAsync(
                name, await PasswordInput.ReadAsync(io, name, context.Cancellation), ct: context.Cancellation);
            context.Report(
                $"password set for user {name}; to grant permissions: actorbroker acls allow {name} …", new() { ["user"] = name });
        });
    }
}
