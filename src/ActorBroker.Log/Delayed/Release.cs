namespace ActorBroker.Log;

/// <summary>Delayed records that are due. They are released when the control batch commits.</summary>
/// <param name="Note">The release marker: a control batch for the log that holds the records.</param>
/// <param name="Records">One batch, or null if all were cancelled. Records for the partition are staged directly after the marker. Dead
/// letters are committed to their log before the marker is written.</param>
/// <param name="Count">Of the records in that batch.</param>
/// <param name="Cancelled">Records that were due as well, and are left out.</param>
/// <param name="IsMoreDue">Whether more records are due than fit in the batch.</param>
public sealed record Release(byte[] Note, byte[]? Records, int Count, int Cancelled, bool IsMoreDue);
