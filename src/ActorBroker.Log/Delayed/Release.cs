namespace ActorBroker.Log;

/// <summary>Delayed records that are due for delivery. They count as delivered (released) once the release marker is committed.</summary>
/// <param name="Note">The release marker: a control batch for the log that holds the records.</param>
/// <param name="Records">One batch, or null if all were cancelled. Records for the partition are appended directly after the marker. Dead
/// letters are committed to their log before the marker is written.</param>
/// <param name="Count">The number of records in that batch.</param>
/// <param name="Cancelled">The number of due records that were cancelled, and are omitted.</param>
/// <param name="IsMoreDue">Whether more records are due than fit in the batch.</param>
internal sealed record Release(byte[] Note, byte[]? Records, int Count, int Cancelled, bool IsMoreDue);
