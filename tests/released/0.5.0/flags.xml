<icegrid><application name="flags"><variable name="colour" value="red"/></application></icegrid>
