namespace ActorBroker.Backup.Trash;

/// <summary>The remedies in the refusals of a <see cref="TrashRestore"/>, in the terms of the program that the user has.</summary>
/// <param name="Delete">How to delete the topic with this name.</param>
/// <param name="Restore">How to restore the entry with this ID.</param>
internal sealed record RestoreAdvice(string OtherName, string AcceptLoss, Func<string, string> Delete, Func<string, string> Restore)
{
    public static readonly RestoreAdvice ForTool = new(
        "another name (--as)", "accept the loss (--accept-loss)", topic => $"run `actorbroker topics delete {topic}`",
        entry => $"`actorbroker trash restore {entry}`");

    public static readonly RestoreAdvice ForConsole = new(
        "another name", "select “Restore what is left”", _ => "delete it", _ => "restore the deleted topic's entry");
}
