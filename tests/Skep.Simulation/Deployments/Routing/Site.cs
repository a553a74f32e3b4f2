using Skep.Compose;
using Skep.Compose.Model;
using Skep.Planning;
using Skep.Simulation.Deployments.Users;

namespace Skep.Simulation.Deployments.Routing;

/// <summary>A project with a routed web server, which answers 503 unless its database on h3 has its password.</summary>
internal sealed record Site
{
    public const string Name = "site";

    public string Service { get; init; } = "web";

    public string Routes { get; init; } = "a.test:80/http b.test:80/http";

    /// <summary>Such as a.test=500. Other hostnames get 200.</summary>
    public string Answer { get; init; } = "";

    /// <summary>How long a task runs before it listens on port 80.</summary>
    public int BootSeconds { get; init; }

    public string DatabasePassword { get; init; } = "right";

    public int Replicas { get; init; } = 1;

    public string Order { get; init; } = "start-first";

    public string Monitor { get; init; } = "10s";

    public Deployment ToDeployment() => Translation.Of(Project.Parse($$"""
        {
          "name": "{{Name}}",
          "networks": { "default": { "name": "{{Name}}_default" } },
          "services": {
            "db": {
              "image": "server:1", "restart": "always", "networks": { "default": {} },
              "environment": { "PASSWORD": "{{DatabasePassword}}" },
              "deploy": { "placement": { "constraints": ["node.hostname==h3"] } }
            },
            "{{Service}}": {
              "image": "server:1", "restart": "always", "networks": { "default": {} },
              "environment": { "ANSWER": "{{Answer}}", "BOOT": "{{BootSeconds}}" },
              "deploy": {
                "replicas": {{Replicas}}, "labels": { "skep.ports": "{{Routes}}" },
                "placement": { "constraints": ["node.hostname==h1"] },
                "update_config": { "order": "{{Order}}", "monitor": "{{Monitor}}" }
              }
            }
          }
        }
        """), new ComposeFile([]));
}
