namespace ActorBroker.Registry.Schemas;

/// <summary>The error codes of Confluent's REST API. The first three digits are the HTTP status.</summary>
internal enum RegistryError
{
    BadRequest = 400,
    NoSuchRoute = 404,
    Incompatible = 409,
    Forbidden = 40301,
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    LevelNotSet = 40408,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidLevel = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    Referenced = 42206,
    InvalidSubject = 42208,
    StoreFailed = 50001,
    TimedOut = 50002,
}

/// <summary>A rejected request. The message is returned to the client.</summary>
internal sealed class RegistryException(RegistryError error, string message) : Exception(message)
{
    public RegistryError Error => error;

    public static RegistryException InvalidSchema(string why) => new(RegistryError.InvalidSchema, $"Invalid schema: {why}");
}
