namespace ActorBroker.Backup;

/// <summary>A backup or restore cannot continue. The message is one line for the user that says what to do.</summary>
internal class BackupException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The text given as the location of a backup is not a path.</summary>
internal sealed class InvalidBackupPathException(string message) : BackupException(message);
