namespace ActorBroker.Backup;

/// <summary>A backup file is missing or has changed since it was written.</summary>
internal sealed class DamagedBackupException(string message) : BackupException(message);
