using System.Collections;

namespace ActorBroker.Tests.Support;

internal static class MessageValues
{
    /// <summary>The values of all properties with this name, at any depth of the message.</summary>
    public static IEnumerable<object> Of(object message, string name) => message switch
    {
        string or ReadOnlyMemory<byte> => [],
        IEnumerable items => items.Cast<object>().SelectMany(item => Of(item, name)),
        _ when message.GetType() is { IsClass: true } type => type.GetProperties().SelectMany(property =>
            property.GetValue(message) is not { } value ? [] : property.Name == name ? Of(value, name).Append(value) : Of(value, name)),
        _ => [],
    };
}
