namespace ActorBroker.Client.Schemas;

/// <summary>How a subject is named.</summary>
public enum SubjectNameStrategy
{
    /// <summary><c>TOPIC-key</c> or <c>TOPIC-value</c>.</summary>
    Topic,

    /// <summary>The full name of the record or message, or the title of a JSON Schema.</summary>
    Record,

    /// <summary><c>TOPIC-RECORD</c>.</summary>
    TopicRecord,
}

/// <summary>Options of a <see cref="SchemaRegistryClient"/>, which copies them when it is created.</summary>
public sealed class SchemaRegistryOptions
{
    /// <summary>The registry's URL, or several separated by commas, which are tried in turn.</summary>
    public string Url { get; set; } = "";

    /// <summary>The user for basic authentication; null for none.</summary>
    public string? User { get; set; }

    public string? Password { get; set; }

    /// <summary>Provides the bearer token for each request, unless <see cref="User"/> is set. Assign
    /// <see cref="ClientSecurity.Token"/> to use the client's.</summary>
    public Func<CancellationToken, Task<string>>? Token { get; set; }

    /// <summary>Whether serializers register their schemas. If false, the subject must already have the schema.</summary>
    public bool AutoRegister { get; set; } = true;

    public SubjectNameStrategy SubjectNameStrategy { get; set; }

    /// <summary>The timeout of one request, including retries.</summary>
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Finds the application's client, whose client credentials apply if there are no others. It is called for a request,
    /// because the configuration of the client's actor system may itself need the registry client.</summary>
    internal Func<BrokerClient?>? FindClient { get; set; }
}
