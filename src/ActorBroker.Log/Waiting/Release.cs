namespace ActorBroker.Log;

/// <summary>Delayed records that are due. They are released when the control batch commits.</summary>
/// <param name="Note">A control batch for the log in which they waited.</param>
/// <param name="Records">One batch; null: all were cancelled. For the partition, it is staged together with the note, behind it. Dead letters are safe in their own log
/// before the note is written.</param>
/// <param name="Count">Of the records in that batch.</param>
/// <param name="Cancelled">Records that were due as well, and are left out.</param>
/// <param name="IsMoreDue">Whether more records are due than fit in the batch.</param>
public sealed record Release(byte[] Note, byte[]? Records, int Count, int Cancelled, bool IsMoreDue);
