namespace Skep.Docker.Types;

public sealed class Secret : StoredObject
{
    public SecretSpec Spec { get; set; } = new();
}

[OmitEmpty]
public sealed class SecretSpec : AnnotatedSpec
{
    public byte[]? Data { get; set; }
    public Driver? Driver { get; set; }
    public Driver? Templating { get; set; }
}

public sealed class Config : StoredObject
{
    public ConfigSpec Spec { get; set; } = new();
}

[OmitEmpty]
public sealed class ConfigSpec : AnnotatedSpec
{
    public byte[]? Data { get; set; }
    public Driver? Templating { get; set; }
}
