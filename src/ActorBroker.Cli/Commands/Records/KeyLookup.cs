using ActorBroker.Client;
using ActorBroker.Connect;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>Finds the bytes of a key that is given as <c>consume --decode</c> prints it.</summary>
internal sealed class KeyLookup(CommandContext context, string? url)
{
    private readonly KeyEncodings _encodings = new(RegistryAccess.Open(context, url));
    private bool _isUnavailable;

    /// <inheritdoc cref="KeyEncodings.OfAsync"/>
    public async Task<List<byte[]>> EncodingsAsync(string topic, byte[] text)
    {
        try
        {
            return _isUnavailable ? [] : await _encodings.OfAsync(topic, text, context.Cancellation);
        }
        catch (Exception failure)
            when (url is null && failure is CliException or BrokerException or RegistryException or ConnectorException)
        {
            _isUnavailable = true;    // a user without access to the registry can still name plain keys
            return [];
        }
        catch (Exception failure) when (failure is RegistryException or ConnectorException)
        {
            throw new CliException($"the key schemas of {topic} cannot be read: {failure.Message}", failure);
        }
    }
}
