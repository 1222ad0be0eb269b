using System.CommandLine;
using System.Security.Cryptography;
using ActorBroker.Cli.Input;
using ActorBroker.Kafka.Sasl;

namespace ActorBroker.Cli.Commands.Security;

/// <summary><c>users hash</c></summary>
internal static class UsersHashCommand
{
    public static Command Create(CliIo io) =>
        new Command("hash", "Hash a password for broker.security.administrators.").Does(io, async context =>
    {
        var password = await PasswordInput.ReadAsync(io, "the administrator", context.Cancellation);
        var hash = Scram.Keep(ScramMechanism.Sha256, password, RandomNumberGenerator.GetBytes(Scram.SaltBytes));
        context.Report(hash, new() { ["hash"] = hash });
    });
}
