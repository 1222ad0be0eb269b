namespace ActorBroker.Connect.Running;

/// <summary>Rows of a target that wait outside it, until other rows give up their keys or unique values.</summary>
/// <param name="Wait">For the status, while the change that frees them may still be in another partition.</param>
/// <param name="Alarm">Replaces it once they are overdue.</param>
internal sealed record RowWait(string Wait, string Alarm, bool IsOverdue);
