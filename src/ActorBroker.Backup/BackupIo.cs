namespace ActorBroker.Backup;

/// <summary>The clock and the output of a backup or restore.</summary>
/// <param name="Error">Receives warnings and progress.</param>
/// <param name="ProgressBar">Draws a bar from the copied and the total record count. Null turns progress output off.</param>
internal sealed record BackupIo(TimeProvider Clock, TextWriter Error, Func<long, long, string>? ProgressBar);
