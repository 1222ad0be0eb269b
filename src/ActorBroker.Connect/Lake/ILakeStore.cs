namespace ActorBroker.Connect.Lake;

/// <summary>Where the files of a lake lie.</summary>
internal interface ILakeStore
{
    Task OpenAsync(CancellationToken ct);

    /// <summary>The file appears whole or not at all, in the place of one with that name, and is there for good when this is done.</summary>
    /// <param name="name">With slashes between its folders.</param>
    Task PutAsync(string name, Stream content, CancellationToken ct);
}
