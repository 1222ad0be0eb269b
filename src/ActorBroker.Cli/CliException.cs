using ActorBroker.Administration;

namespace ActorBroker.Cli;

/// <summary>Ends the command with exit code 1.</summary>
internal class CliException(string message, Exception? cause = null) : AdministrationException(message, cause);

/// <summary>Invalid usage: exit code 2.</summary>
internal sealed class UsageException(string message) : CliException(message);
