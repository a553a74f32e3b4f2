using Skep.Cli;
using Skep.Lab;

// skep passes its arguments on unchanged. Whoever starts skep-lab directly leaves out the word "lab".
var root = SkepCommand.CreateOnly(LabCommand.Create());
return await SkepCommand.RunAsync(root.Parse(LabProgram.IsCalled(root, args) ? args : [LabProgram.Command, .. args]));
