namespace ActorBroker.Client;

/// <summary>The type of an unused key or value. It is always null, whatever the record's bytes are.</summary>
public sealed class Ignore
{
    private Ignore()
    {
    }
}
