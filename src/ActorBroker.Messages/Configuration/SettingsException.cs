using Akka.Configuration;

namespace ActorBroker.Messages.Configuration;

/// <summary>A setting that cannot be used. The message names the key, the value, the limit and what to do.</summary>
public sealed class SettingsException(string key, string message, Exception? cause = null) : ConfigurationException(message, cause)
{
    /// <summary>Full name of the setting.</summary>
    public string Key { get; } = key;
}
