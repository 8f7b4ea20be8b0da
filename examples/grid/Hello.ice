module Demo
{
    interface Hello
    {
        idempotent string greet(string name);
    }
}
