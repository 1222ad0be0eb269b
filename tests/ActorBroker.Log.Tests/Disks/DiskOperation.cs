namespace ActorBroker.Testing;

/// <summary>The operations into which a fault can be injected.</summary>
public enum DiskOperation
{
    Open,
    Read,
    Write,
    SetLength,
    Flush,
    FlushFolder,
    Rename,
    Delete,
    Replace,
}
