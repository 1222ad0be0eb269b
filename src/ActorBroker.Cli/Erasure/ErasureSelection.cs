using ActorBroker.Cli.Commands.Records;

namespace ActorBroker.Cli.Erasure;

/// <summary>What the user wants erased: each record that has any of the keys or fields.</summary>
/// <param name="Keys">As they were given.</param>
internal sealed record ErasureSelection(string[] Keys, bool IsHex, FieldSelector[] Fields)
{
    public byte[][] KeyBytes { get; } = Array.ConvertAll(Keys, key => GetCommand.KeyOf(key, IsHex));
}
